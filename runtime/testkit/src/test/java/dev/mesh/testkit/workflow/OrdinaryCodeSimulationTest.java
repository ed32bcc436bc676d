package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/**
 * Draws handlers that fetch a token for each user, in an order and on threads that differ between
 * runs, and kills their worker. Some have a retry of their own around them. Each task ends with the
 * tokens and the effects of a run without a crash, or fails with a reason. Exact kinds give each
 * call its user as the id. {@code mesh.sim.seeds} sets the number of seeds.
 */
@Tag("lane2")
class OrdinaryCodeSimulationTest {
  private static final int SEEDS = 600;
  private static final List<String> USERS = List.of("ada", "bob", "eve", "joe");
  private static final Kind<Void, Object> JOB = Kind.of("job", Void.class, Object.class);
  private static final Kind<String, String> TOKEN = Kind.of("token", String.class, String.class);
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  /** The order of the calls: always the same, that of a lookup, or that of racing threads. */
  private enum Order {
    FIXED,
    LOOKUP,
    THREADS
  }

  private enum Call {
    STEP,
    STAGE,
    MONO,
    CHILD,
    FINAL,
    AT_MOST_ONCE
  }

  /** A retry that the application has put around the handler, whose lookup then fails once. */
  private enum Retry {
    NONE,
    ADVICE,
    OPERATOR
  }

  /** An argument that says nothing about the user. */
  private enum Noise {
    NONE,
    OF_HOST,
    OF_CALL
  }

  /**
   * A loop over some users.
   *
   * @param isParallel whether the loop only starts its calls
   * @param failing the user whose first try fails, if any
   */
  private record Loop(
      String name,
      Order order,
      Call call,
      Noise noise,
      int users,
      boolean isParallel,
      boolean sleeps,
      String failing) {
    static Loop draw(String name, List<Order> orders, Random random) {
      Order order = oneOf(orders, random);
      return new Loop(
          name,
          order,
          oneOf(List.of(Call.values()), random),
          order == Order.FIXED ? oneOf(List.of(Noise.values()), random) : Noise.NONE,
          2 + random.nextInt(USERS.size() - 1),
          random.nextBoolean(),
          random.nextInt(4) == 0,
          random.nextInt(3) == 0 ? oneOf(USERS, random) : "");
    }
  }

  private static <T> T oneOf(List<T> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  @Test
  void aTaskEndsAsWithoutACrashOrSaysWhy() {
    checkSeeds(Exactness.NEVER, SEEDS);
  }

  @Test
  void aTaskWhoseKindTurnsExactKeepsItsRules() {
    checkSeeds(Exactness.LATER, SEEDS / 2);
  }

  @Test
  void aRetryOperatorStopsAtAnUnknownOutcome() {
    assertEquals("stopped", endOf(1676, Exactness.NEVER));
  }

  @Test
  void onlyRepeatableStepsSeeResultsThatACrashCanLose() {
    Set<String> events = new TreeSet<>();
    for (int seed = 1; seed <= Integer.getInteger("mesh.sim.seeds", SEEDS / 4); seed++) {
      Trial trial = new Trial(seed, Exactness.ALWAYS, true);
      endOf(seed, trial);
      events.addAll(trial.lookups.orElseThrow().events);
    }
    assertEquals(Set.of("at the bound", "cancelled", "several results lost"), events);
  }

  /** {@link WithoutRelease05Test} calls this for kinds that are always exact. */
  static void checkSeeds(Exactness exactness, int usual) {
    Set<String> ends = new TreeSet<>();
    for (int seed = 1; seed <= Integer.getInteger("mesh.sim.seeds", usual); seed++) {
      ends.add(endOf(seed, exactness));
    }
    assertEquals(
        Set.of("completed", "completed in another order", "stopped", "outcome unknown"), ends);
  }

  private static String endOf(int seed, Exactness exactness) {
    return endOf(seed, new Trial(seed, exactness, false));
  }

  private static String endOf(int seed, Trial trial) {
    try {
      return trial.judge(trial.play());
    } catch (AssertionError e) {
      throw new AssertionError(
          "seed %d fails: %s %s %s".formatted(seed, trial.retry, trial.loops, trial.starts), e);
    }
  }

  /** A wait for a child lets steps keep their order, but not in a loop whose order changes. */
  @Test
  void aStepBesideAChildGetsItsOwnResult() {
    for (int seed = 1; seed <= Integer.getInteger("mesh.sim.seeds", SEEDS); seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      List<String> users = new ArrayList<>(USERS.subList(0, 2 + seed % 3));
      KillingLedger ledger = new KillingLedger();
      WorkflowKit kit = new WorkflowKit(ledger, false, 1_000_000);
      kit.workflows().handle(TOKEN, (user, steps) -> user);
      kit.workflows()
          .handle(
              JOB,
              (none, steps) -> {
                if (random.nextBoolean()) {
                  Collections.shuffle(users, random);
                }
                boolean isRight = true;
                for (String user : users) {
                  isRight &= steps.start("child", TOKEN.task(user)).get().equals(user);
                  isRight &= steps.step("step", String.class, () -> user).equals(user);
                  if (random.nextInt(8) == 0) {
                    ledger.killWorker();
                  }
                }
                return isRight;
              });
      kit.workflows().start(JOB.task(null).id("t"));
      kit.runFor(Duration.ofDays(10));
      if (kit.view("t").status() != TaskStatus.FAILED) {
        assertEquals(true, kit.workflows().task(JOB, "t").result(), "seed " + seed);
      }
    }
  }

  private static final class Trial {
    private final Random random;
    private final List<Loop> loops;
    private final Retry retry;
    private final Optional<Lookups> lookups;
    private final Exactness exactness;
    private final KillingLedger ledger = new KillingLedger();
    private final WorkflowKit kit = new WorkflowKit(ledger, false, 1_000_000);

    /** The world: how often each piece of work has started. */
    private final Map<String, Integer> starts = new TreeMap<>();

    private final Set<String> tenants = new TreeSet<>();

    /** The work that has got each idempotency key. */
    private final Map<String, Set<String>> keys = new TreeMap<>();

    private boolean isExact;
    private int crashes;
    private int runs;
    private boolean hasLookupFailed;

    Trial(int seed, Exactness exactness, boolean hasLookups) {
      this.exactness = exactness;
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.lookups =
          hasLookups
              ? Optional.of(new Lookups(random, ledger, kit, this::crash))
              : Optional.empty();
      // Another order or a retry could stop the task, and so hide a wrong version of the lookups.
      List<Order> orders = hasLookups ? List.of(Order.FIXED) : List.of(Order.values());
      this.loops =
          Stream.of("a", "b")
              .limit(1 + random.nextInt(2))
              .map(it -> Loop.draw(it, orders, random))
              .toList();
      // An operator only gets a warning for a step that may be repeated.
      boolean isGuarded =
          loops.get(0).call() == Call.AT_MOST_ONCE
              && loops.get(0).order() == Order.FIXED
              && loops.get(0).noise() == Noise.NONE
              && loops.get(0).failing().isEmpty();
      this.retry =
          hasLookups
              ? Retry.NONE
              : isGuarded
                  ? Retry.OPERATOR
                  : oneOf(List.of(Retry.NONE, Retry.NONE, Retry.ADVICE), random);
    }

    TaskView play() {
      deploy(exactness == Exactness.ALWAYS);
      kit.workflows().start(JOB.task(null).id("t"));
      kit.runFor(Duration.ofDays(10));
      return kit.view("t");
    }

    private void deploy(boolean hasExactKinds) {
      kit.workflows()
          .handle(hasExactKinds ? TOKEN.exact() : TOKEN, (work, steps) -> work(work, false));
      kit.workflows()
          .handle(
              hasExactKinds ? JOB.exact() : isStrict() ? JOB.strict() : JOB,
              (none, steps) -> enter(steps));
    }

    /** Without this, calls with a wait between them keep their order, and only get a warning. */
    private boolean isStrict() {
      return loops.stream().anyMatch(it -> it.order() != Order.FIXED && it.sleeps());
    }

    private Object enter(Steps steps) throws Exception {
      runs++;
      isExact = steps.isExact();
      if (exactness == Exactness.LATER && random.nextBoolean()) {
        deploy(true);
      }
      steps.carry(TENANT);
      assertNull(TENANT.get(), "the context of an earlier run");
      if (retry == Retry.OPERATOR) {
        return Mono.fromCallable(() -> handle(steps)).retry(2);
      }
      try {
        return handle(steps);
      } catch (TimeoutException lookup) {
        ((HandlerRun) steps).enterAgain(lookup);
        return handle(steps);
      }
    }

    private List<String> handle(Steps steps) throws Exception {
      TENANT.set("acme");
      if (lookups.isPresent()) {
        lookups.get().run(steps);
      }
      List<String> got = new ArrayList<>();
      for (Loop loop : loops) {
        List<String> users = new ArrayList<>(USERS.subList(0, loop.users()));
        if (loop.order() != Order.FIXED) {
          Collections.shuffle(users, random);
        }
        Map<String, Pending<String>> started = new TreeMap<>();
        for (String user : users) {
          started.put(
              user,
              loop.order() == Order.THREADS
                  ? startOnThread(steps, loop, user)
                  : start(steps, loop, user));
          if (!loop.isParallel()) {
            outcomeOf(started.get(user));
            if (loop.sleeps()) {
              steps.sleep(Duration.ofMinutes(1));
            }
          }
          mayCrash();
        }
        for (Map.Entry<String, Pending<String>> it : started.entrySet()) {
          got.add(loop.name() + " " + it.getKey() + "=" + outcomeOf(it.getValue()));
        }
        if (retry != Retry.NONE && !hasLookupFailed) {
          hasLookupFailed = true;
          throw new TimeoutException("the lookup is slow");
        }
        steps.sleep(Duration.ofHours(1));
      }
      return got;
    }

    private Pending<String> startOnThread(Steps steps, Loop loop, String user) throws Exception {
      try {
        return OrdinaryCodeTest.onOwnThread(() -> {
          TENANT.set("acme");
          return start(steps, loop, user);
        });
      } catch (ExecutionException e) {
        if (e.getCause() instanceof Error ending) {
          throw ending;
        }
        throw e;
      }
    }

    private Pending<String> start(Steps steps, Loop loop, String user) {
      String work = loop.name() + " " + user;
      boolean fails = user.equals(loop.failing());
      long noise =
          switch (loop.noise()) {
            case NONE -> 0;
            case OF_HOST -> runs % 2;
            case OF_CALL -> random.nextLong();
          };
      Callable<String> call =
          () -> {
            tenants.add(String.valueOf(TENANT.get()));
            keys.computeIfAbsent(steps.idempotencyKey(), any -> new TreeSet<>()).add(work);
            return work(work, fails) + Long.toString(noise).substring(0, 0);
          };
      Step<String> step = Step.of(loop.name(), String.class, call);
      StepsWithId ofUser = steps.withId(user + "@example.org");
      return switch (loop.call()) {
        case STEP -> ofUser.start(step);
        case STAGE ->
            ofUser
                .start(
                    Step.of(
                        loop.name(),
                        Object.class,
                        () -> CompletableFuture.completedStage(call.call())))
                .as(String.class);
        case MONO ->
            ofUser
                .start(Step.of(loop.name(), Object.class, () -> Mono.fromCallable(call)))
                .as(String.class);
        case CHILD -> ofUser.start(loop.name(), TOKEN.task(work));
        case FINAL -> ofUser.start(step.finalFailure());
        case AT_MOST_ONCE -> ofUser.start(step.atMostOnce());
      };
    }

    private static String outcomeOf(Pending<String> call) throws Exception {
      try {
        return call.get();
      } catch (IOException declined) {
        return declined.getMessage();
      } catch (OutcomeUnknown e) {
        return "unknown";
      }
    }

    private String work(String work, boolean fails) throws IOException {
      lookups.ifPresent(it -> it.noteEffect(work));
      int number = starts.merge(work, 1, Integer::sum);
      mayCrash();
      if (fails && number == 1) {
        throw new IOException("declined " + work);
      }
      return "token " + work;
    }

    private void mayCrash() {
      if (crashes < 2 && random.nextInt(12) == 0) {
        crash();
      }
    }

    private void crash() {
      if (crashes < 2) {
        crashes++;
        ledger.killWorker();
      }
    }

    // ---- the oracle

    String judge(TaskView task) {
      lookups.ifPresent(Lookups::judge);
      if (lookups.filter(Lookups::isCancelled).isPresent()) {
        assertEquals(TaskStatus.CANCELLED, task.status(), task::toString);
        return "cancelled";
      }
      assertTrue(Set.of("acme").containsAll(tenants), "a step has seen the tenants " + tenants);
      boolean isOrderCertain = loops.stream().allMatch(it -> it.order() == Order.FIXED);
      if (exactness == Exactness.ALWAYS) {
        checkExact(task);
      }
      if (isStoppedByOwnRetry(task)) {
        checkStartsAtMostOnce();
        return "stopped";
      } else if (task.status() != TaskStatus.COMPLETED) {
        assertEquals(TaskStatus.FAILED, task.status(), task::toString);
        assertTrue(
            !isOrderCertain && (crashes > 0 || loops.stream().anyMatch(this::mayWaitMidway)),
            "the task has failed without need: " + task.error());
        assertTrue(task.error().orElseThrow().startsWith("the handler "), task.error()::toString);
        checkStartsAtMostOnce();
        return "stopped";
      }
      Map<String, String> got = new HashMap<>();
      for (Object line : (List<?>) kit.workflows().task(JOB, "t").result()) {
        String[] parts = line.toString().split("=", 2);
        got.put(parts[0], parts[1]);
      }
      for (Loop loop : loops) {
        USERS
            .subList(0, loop.users())
            .forEach(user -> check(loop, user, got.get(loop.name() + " " + user)));
      }
      checkStartsAtMostOnce();
      return got.containsValue("unknown")
          ? "outcome unknown"
          : isOrderCertain ? "completed" : "completed in another order";
    }

    private void checkExact(TaskView task) {
      assertTrue(retry == Retry.ADVICE || task.warnings().isEmpty(), task.warnings()::toString);
      assertTrue(keys.values().stream().allMatch(it -> it.size() == 1), "steps share a key");
      assertEquals(keys.size(), Set.copyOf(keys.values()).size(), "a step has had two keys");
    }

    /**
     * A retry operator repeats a name, which an exact run refuses. Any other run ends with the
     * outcome of the repeated step, and that is final if a crash has left it unknown.
     */
    private boolean isStoppedByOwnRetry(TaskView task) {
      String error = task.error().orElse("");
      return retry == Retry.OPERATOR
          && task.status() == TaskStatus.FAILED
          && (isExact
              ? error.contains("(rule 4)")
              : crashes > 0
                  && error.startsWith("step 'a' may start at most once")
                  && task.warnings().toString().contains("under a retry operator"));
    }

    private boolean mayWaitMidway(Loop loop) {
      return !loop.isParallel()
          && (loop.sleeps() || loop.call() == Call.CHILD || !loop.failing().isEmpty());
    }

    private void check(Loop loop, String user, String outcome) {
      String work = loop.name() + " " + user;
      int count = starts.getOrDefault(work, 0);
      boolean fails = user.equals(loop.failing()) && loop.call() != Call.CHILD;
      boolean isFinal = loop.call() == Call.FINAL || loop.call() == Call.AT_MOST_ONCE;
      if (outcome.equals("unknown")) {
        assertTrue(loop.call() == Call.AT_MOST_ONCE && crashes > 0, work + " is unknown");
        return;
      }
      assertEquals((fails && isFinal && count == 1 ? "declined " : "token ") + work, outcome);
      int least = fails && !isFinal ? 2 : 1;
      assertTrue(
          count >= least && count <= least + crashes, work + " has started too often, or never");
    }

    private void checkStartsAtMostOnce() {
      loops.stream()
          .filter(it -> it.call() == Call.AT_MOST_ONCE)
          .flatMap(loop -> USERS.stream().map(user -> loop.name() + " " + user))
          .forEach(
              work -> assertTrue(starts.getOrDefault(work, 0) <= 1, work + " has started twice"));
    }
  }
}
