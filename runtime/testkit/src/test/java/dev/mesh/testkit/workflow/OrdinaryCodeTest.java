package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Handlers as people write them. {@link OrdinaryCodeSimulationTest} combines these with crashes.
 */
class OrdinaryCodeTest extends KitFixture {
  private static final Kind<Void, Object> JOB = Kind.of("job", Void.class, Object.class).retries(3);
  private static final Kind<String, String> COPY = Kind.of("copy", String.class, String.class);
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  private final KillingLedger ledger = new KillingLedger();
  private final AtomicInteger runs = new AtomicInteger();

  OrdinaryCodeTest() {
    kit = new WorkflowKit(ledger, false, 1_000_000);
  }

  private TaskHandle<Object> start(Handler<Void, Object> handler) {
    kit.workflows()
        .handle(
            JOB,
            (none, steps) -> {
              runs.incrementAndGet();
              return handler.run(null, steps);
            });
    return kit.workflows().start(JOB.task(null).id("t"));
  }

  // ---- calls with one name

  private static String tokenOf(Steps steps, String user) throws Exception {
    return user + ":" + steps.step("token", String.class, () -> user);
  }

  @Test
  void aCallGetsItsOwnResultInAnyOrder() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          List<String> tokens = new ArrayList<>();
          for (String user : runs.get() == 1 ? List.of("ada", "bob") : List.of("bob", "ada")) {
            tokens.add(tokenOf(steps, user));
          }
          steps.sleep(HOUR);
          return tokens;
        });
    assertEquals(List.of("bob:bob", "ada:ada"), task.result());
  }

  static final class Customer {
    String id;
  }

  @Test
  void anIdOrAKeyTellsCallsApartWhateverTheClockSays() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          List<String> got = new ArrayList<>();
          for (String user : runs.get() == 1 ? List.of("ada", "bob") : List.of("bob", "ada")) {
            Customer bean = new Customer();
            bean.id = user;
            Map.Entry<String, Integer> entry = Map.entry(user, runs.get());
            Instant now = kit.now();
            got.add(
                steps.step("bean", String.class, () -> now.isAfter(Instant.EPOCH) ? bean.id : ""));
            got.add(steps.step("entry", String.class, entry::getKey));
          }
          steps.sleep(HOUR);
          return got;
        });
    assertEquals(List.of("bob", "bob", "ada", "ada"), task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  /** A class for values, as Lombok generates it. */
  private static final class Email {
    private final String address;

    Email(String address) {
      this.address = address;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Email it && it.address.equals(address);
    }

    @Override
    public int hashCode() {
      return address.hashCode();
    }
  }

  @Test
  void aValueObjectTellsCallsApart() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          List<String> users = runs.get() == 1 ? List.of("ada", "bob") : List.of("bob", "ada");
          List<String> got = new ArrayList<>();
          for (int i = 0; i < users.size(); i++) {

            Email email = new Email(users.get(i));
            got.add(steps.step("value", String.class, () -> email.address));
          }
          steps.sleep(HOUR);
          return got;
        });
    assertEquals(List.of("bob", "ada"), task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  @Test
  void aSwapThatNoArgumentCouldPreventStopsTheTask() {
    start((none, steps) -> {
      for (String user : runs.get() == 1 ? List.of("ada", "bob") : List.of("bob", "ada")) {
        steps.step(Step.of("token", String.class, () -> user).atMostOnce());
        steps.sleep(HOUR);
      }
      return "done";
    });
    assertContains("calls named 'token' in another order", error("t"));
  }

  @Test
  void argumentsThatDifferBetweenRunsLeaveTheOrder() {
    AtomicInteger polls = new AtomicInteger();
    TaskHandle<Object> task =
        start((none, steps) -> {
          List<Integer> seen = new ArrayList<>();
          for (int i = 0; i < 5; i++) {
            String host = "host " + (runs.get() + i) % 3;
            seen.add(
                steps.step(
                    "poll", Integer.class, () -> host.isEmpty() ? 0 : polls.incrementAndGet()));
            steps.sleep(HOUR);
          }
          return seen;
        });
    assertEquals(List.of(1, 2, 3, 4, 5), task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5})
  void aLoopWithAChildMayRotateItsHosts(int hosts) {
    AtomicInteger picks = new AtomicInteger();
    AtomicInteger polls = new AtomicInteger();
    kit.workflows().handle(COPY, (text, steps) -> text);
    TaskHandle<Object> task =
        start((none, steps) -> {
          StringBuilder seen = new StringBuilder();
          for (int i = 0; i < 7; i++) {
            int host = picks.getAndIncrement() % hosts;
            int page =
                steps.step("poll", Integer.class, () -> host < 0 ? 0 : polls.incrementAndGet());
            seen.append(steps.start("keep", COPY.task("" + page)).get());
          }
          return seen.toString();
        });
    assertEquals("1234567", task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  /** Starts a loop with a step and a child for each user, whose order changes in one run. */
  private TaskHandle<Object> startLoopThatTurnsIn(int run) {
    kit.workflows().handle(COPY, (text, steps) -> text);
    return start((none, steps) -> {
      List<String> got = new ArrayList<>();
      for (String user : runs.get() < run ? List.of("ada", "bob") : List.of("bob", "ada")) {
        got.add(steps.start("mail", COPY.task(tokenOf(steps, user))).get());
      }
      return got;
    });
  }

  @Test
  void aFinishedLoopWithChildrenMayChangeItsOrder() {
    assertEquals(List.of("bob:bob", "ada:ada"), startLoopThatTurnsIn(3).result());
  }

  @Test
  void aSwapThatReachesAChildStopsTheTask() {
    startLoopThatTurnsIn(2);
    assertContains("calls named 'token' in another order", error("t"));
  }

  @Test
  void aFinishedLoopOverAFewHostsIsNoSwap() {
    AtomicInteger polls = new AtomicInteger();
    TaskHandle<Object> task =
        start((none, steps) -> {
          for (int i = 0; i < 2; i++) {
            String host = "host " + polls.getAndIncrement() % 3;
            steps.step("poll", String.class, () -> host);
          }
          steps.sleep(HOUR);
          return steps.step("last", String.class, () -> "done");
        });
    assertEquals("done", task.result());
    assertEquals(2, runs.get());
  }

  @Test
  void aCallThatWasGivenUpKeepsItsPlace() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          steps.giveUp(steps.start(failing("pay", 0)));
          effect(steps, "pay");
          steps.sleep(HOUR);
          return "done";
        });
    assertEquals("done", task.result());
    assertEffects("pay");
  }

  @Test
  void callsBeyondTheRoomOfTheNoteKeepTheirOrder() {
    List<Integer> all = IntStream.range(0, 1_000).boxed().toList();
    TaskHandle<Object> task =
        start((none, steps) -> {
          List<Integer> seen = new ArrayList<>();
          for (int number : all) {
            seen.add(steps.step("count", Integer.class, () -> number));
          }
          steps.sleep(HOUR);
          return seen;
        });
    assertEquals(all, task.result());
    assertEquals(List.of(), task.view().warnings());
  }

  @Test
  void equalCallsFromAParallelStreamFailAndThoseOfThreadsInTurnWarn() throws Exception {
    ForkJoinPool pool = new ForkJoinPool(1);
    try {
      start((none, steps) -> {
        steps.uuid();
        return CompletableFuture.supplyAsync(steps::uuid, pool).get();
      });
      assertContains("calls 'uuid' on several threads", error("t"));
    } finally {
      pool.shutdown();
    }
    kit.workflows()
        .handle(JOB, (none, steps) -> !onOwnThread(steps::uuid).equals(onOwnThread(steps::uuid)));
    kit.retry("t");
    assertEquals("true", result("t"));
    assertContains("on several threads", kit.view("t").warnings().toString());
  }

  static <T> T onOwnThread(Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task.get();
  }

  // ---- work that is returned

  @Test
  void returnedWorkIsAwaited() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          steps.step("mono", () -> Mono.fromRunnable(() -> effects.add("mono")));
          steps.step("flux", () -> Flux.just("a", "b").doOnNext(effects::add));
          return CompletableFuture.completedStage(Mono.fromCallable(() -> effects.add("handler")));
        });
    assertEquals(true, task.result());
    assertEffects("mono", "a", "b", "handler");
    assertEquals(List.of(), task.view().warnings());
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // the mesh awaits it
  void aHandlersFutureIsAwaitedAndAStepsFutureGetsAWarning() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          steps.step("forgotten", () -> new FutureTask<>(() -> "never"));
          FutureTask<String> result = new FutureTask<>(() -> "later");
          new Thread(result).start();
          return result;
        });
    assertEquals("later", task.result());
    assertContains("step 'forgotten' has returned a Future", task.view().warnings().toString());
  }

  @Test
  void workInAResultGetsAWarning() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          steps.step("monos", () -> List.of(Mono.just("never")));
          steps.step("open", () -> Map.of("ada", new CompletableFuture<String>()));
          steps.step("ended", () -> List.of(CompletableFuture.completedFuture("sent")));
          Callable<String> work = () -> "never";
          steps.step("lazy", () -> work);
          return "done";
        });
    assertEquals("done", task.result());
    assertEquals(
        List.of(
            "step 'monos' has returned a container with a Mono",
            "step 'open' has returned a container with a Future",
            "step 'lazy' has returned a Callable"),
        task.view().warnings().stream().map(it -> it.split(",", 2)[0]).toList());
  }

  @Test
  void aWaitGoesOnAlthoughReactorLosesOrRetriesItsError() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          Mono<String> waiting =
              Mono.fromCallable(() -> {
                steps.sleep(HOUR);
                steps.sleep(HOUR);
                return "awake";
              });
          return runs.get() == 1 ? waiting.onErrorResume(e -> Mono.never()) : waiting.retry();
        });
    assertEquals("awake", task.result());
    assertEquals(3, runs.get());
  }

  @Test
  void aFatalErrorOnAThreadOfReactorFailsTheAttempt() {
    TaskHandle<Object> task =
        start((none, steps) ->
            Mono.delay(Duration.ofMillis(1))
                .map(tick -> {
                  if (runs.get() == 1) {
                    throw new NoClassDefFoundError("some/Library");
                  }
                  return "linked";
                }));
    assertEquals("linked", task.result());
    assertEquals(2, runs.get());
  }

  // ---- retries of the application's own

  private Mono<String> payAndLookUp(Steps steps, UnaryOperator<Step<String>> policy) {
    AtomicInteger lookups = new AtomicInteger();
    return Mono.fromCallable(() -> steps.step(policy.apply(failing("pay", 0))))
        .filter(any -> runs.get() > 1 || lookups.incrementAndGet() > 1)
        .single();
  }

  @Test
  void aRetryOperatorDoesNotRepeatAStepThatStartsAtMostOnce() {
    TaskHandle<Object> task =
        start((none, steps) -> payAndLookUp(steps, Step::atMostOnce).retry(2));
    assertEquals("pay", task.result());
    assertEffects("pay");
    assertEquals(2, runs.get());
  }

  @Test
  void aRetryOperatorThatRepeatsAPlainStepGetsAWarning() {
    TaskHandle<Object> task = start((none, steps) -> payAndLookUp(steps, it -> it).retry(2));
    assertEquals("pay", task.result());
    assertContains("under a retry operator", task.view().warnings().toString());
  }

  @Test
  void aHiddenRetryOfAStepThatStartsAtMostOnceGetsAWarning() {
    TaskHandle<Object> task =
        start((none, steps) -> payAndLookUp(steps, Step::atMostOnce).retry(2).block());
    assertEquals("pay", task.result());
    assertContains("calls it again with the same arguments", task.view().warnings().toString());
  }

  @Test
  void aSecondEntryThatAnEarlierRunHasMadeIsReplayed() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          effect(steps, "pay");
          try {
            steps.step(failing("ship", 1).retries(0));
          } catch (IOException e) {
            if (runs.get() > 1) { // the first run stands for a release without the check
              ((HandlerRun) steps).enterAgain(e);
            }
            effect(steps, "pay");
          }
          steps.sleep(HOUR);
          return "done";
        });
    assertEquals("done", task.result());
    assertEquals(2, runs.get());
  }

  // ---- context

  @Test
  void aStepSeesTheContextOfItsStartAndTheNextTaskNone() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          steps.carry(TENANT);
          TENANT.set("acme");
          MDC.put("user", "ada");
          Pending<String> seen =
              steps.start(
                  Step.of(
                      "look",
                      String.class,
                      () -> TENANT.get() + new TreeMap<>(MDC.getCopyOfContextMap())));
          TENANT.set("other");
          return seen.get() + TENANT.get();
        });
    assertEquals("acme{mesh.kind=job, mesh.step=look, mesh.task=t, user=ada}other", task.result());
    assertNull(TENANT.get());
    assertEquals(Map.of(), MDC.getCopyOfContextMap());
  }

  // ---- "do not repeat this"

  @Test
  void zeroRetriesWarnWhereTheTaskRepeatsTheStep() {
    TaskHandle<Object> task = start((none, steps) -> steps.step(failing("pay", 1).retries(0)));
    assertEquals("pay", task.result());
    assertContains("step 'pay' has 0 retries", task.view().warnings().toString());
  }

  @Test
  void aFinalFailureEndsTheTaskUntilItIsRetriedByHand() {
    start((none, steps) -> {
      try {
        return steps.step(failing("pay", 1).finalFailure());
      } catch (IOException e) {
        throw new IllegalStateException("not paid", e);
      }
    });
    assertEquals("not paid", error("t"));
    assertEffects("pay");
    kit.retry("t");
    assertEquals("\"pay\"", result("t"));
  }

  @Test
  void aFinalFailureOutlastsTheRetriesThatAnotherFailureCauses() {
    start((none, steps) -> {
      try {
        return steps.step(failing("pay", 1).finalFailure());
      } catch (IOException e) {
        throw new IllegalStateException("without its cause");
      }
    });
    assertEquals("without its cause", error("t"));
    assertEquals(4, runs.get());
    assertEffects("pay");
  }

  @Test
  void aStepThatStartsAtMostOnceRunsAgainOnlyAfterARepair() {
    Callable<String> pay =
        () -> {
          effects.add("pay");
          if (runs.get() == 1) {
            ledger.killWorker();
          }
          return "paid";
        };
    TaskHandle<Object> task =
        start((none, steps) -> steps.step(Step.of("pay", String.class, pay).atMostOnce()));
    assertContains("may start at most once", error("t"));
    assertContains(OutcomeUnknown.class.getName(), task.view().stack().orElseThrow());
    kit.retry("t");
    assertContains("may start at most once", error("t"));
    assertEffects("pay");

    task.repair(TaskRepair.rerunFrom("pay"));
    assertEquals("paid", task.result());
    assertEffects("pay", "pay");
    assertThrows(IllegalArgumentException.class, () -> failing("pay", 0).atMostOnce().retries(1));
  }

  @Test
  void theKitsReplaysSpareAStepThatStartsAtMostOnce() {
    kit = WorkflowKit.replayingEveryStep();
    TaskHandle<Object> task =
        start((none, steps) ->
            effect(steps, "a") + steps.step(failing("b", 0).atMostOnce()) + effect(steps, "c"));
    assertEquals("abc", task.result());
  }

  @Test
  void aParentFailsAtOnceWithItsChildAndCanBeRetried() {
    Kind<Void, String> child = Kind.of("child", Void.class, String.class).retries(0);
    kit.workflows().handle(child, (none, steps) -> steps.step(failing("pay", 1)));
    start((none, steps) -> steps.run(child.task(null)));
    assertContains("pay is down", error("t"));
    assertEquals(2, runs.get());
    assertFalse(ledger.state().find("t").orElseThrow().record().end().orElseThrow().isPermanent());
    kit.retry("t:child");
    kit.retry("t");
    assertEquals("\"pay\"", result("t"));
  }

  // ---- stacks

  private static void insertRow() throws IOException {
    throw new IOException("no such column");
  }

  @Test
  void aFailureKeepsItsClassItsCausesAndItsFramesUntilTheTaskCompletes() {
    TaskHandle<Object> task =
        start((none, steps) -> {
          try {
            if (runs.get() < 5) {
              insertRow();
            }
            return "booked";
          } catch (IOException e) {
            throw new IllegalStateException("cannot book", e);
          }
        });
    StringWriter printed = new StringWriter();
    assertThrows(TasksException.class, task::result).printStackTrace(new PrintWriter(printed));
    String stack = task.view().stack().orElseThrow();
    assertTrue(stack.startsWith("java.lang.IllegalStateException: cannot book\n\tat "), stack);
    assertContains("Caused by: java.io.IOException: no such column\n\tat ", stack);
    assertContains("insertRow", stack);
    assertContains(stack, printed.toString());

    kit.retry("t");
    assertEquals("booked", task.result());
    assertEquals(Optional.empty(), task.view().stack());
    assertEquals(List.of(), task.view().output().steps());
  }
}
