package dev.mesh.task.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TasksException;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Parallel steps on real threads. The tests of the test kit have the other rules of a run. */
class HandlerRunTest {
  private static final long WAIT_SECONDS = 30;

  private interface Script {
    Object run(TaskContext steps) throws Exception;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<HistoryEntry> history = new CopyOnWriteArrayList<>();
  private final BlockingQueue<List<String>> reports = new LinkedBlockingQueue<>();
  private volatile boolean takesNotes;
  private volatile Runnable duringReport = () -> {};
  private volatile Runnable afterExecute = () -> {};
  private final Semaphore hanging = new Semaphore(0);
  private final Semaphore interrupted = new Semaphore(0);
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final HandlerRun run = runOf("");

  private HandlerRun runOf(String payload) {
    return new HandlerRun(
        new RunInput(
            "t",
            "order",
            Bytes.utf8(payload),
            1,
            1,
            Optional.empty(),
            TaskMetadata.NONE,
            new HistoryPage(List.copyOf(history), false),
            1_000,
            List.of(),
            Attempt.UNKNOWN),
        new Host());
  }

  /** Keeps only the names of the entries. The test ends the timers. */
  private final class Host implements RunHost {
    @Override
    public int level() {
      return takesNotes ? Build.LATEST_LEVEL : Build.BASE_LEVEL;
    }

    @Override
    public void warn(String message) {
      warnings.add(message);
    }

    @Override
    public void store(List<StepRequest> requests) {
      reports.add(entriesOf(requests));
      duringReport.run();
      entriesOf(requests).forEach(HandlerRunTest.this::add);
    }

    @Override
    public HistoryPage read(int from) {
      return new HistoryPage(history.stream().skip(from).toList(), false);
    }

    @Override
    public void execute(Runnable work) {
      threads.execute(work);
      afterExecute.run();
    }

    @Override
    public String describe(Throwable failure) {
      return String.valueOf(failure.getMessage());
    }

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }

  @AfterEach
  void stopThreads() {
    threads.shutdownNow();
  }

  private void add(String entry) {
    history.add(new HistoryEntry(entry, 0, Bytes.EMPTY));
  }

  private static List<String> entriesOf(List<StepRequest> requests) {
    return requests.stream().map(it -> ((StepRequest.Plain) it).command().entry()).toList();
  }

  private RunOutput runHere(Script script) {
    return run.run(
        steps -> CompletableFuture.completedStage(Bytes.utf8("" + script.run(steps)).toArray()));
  }

  @Test
  void aStepThatReturnsWithItsInterruptFlagIsDone() {
    RunOutput end =
        runHere(steps -> {
          steps.step("mail", () -> Thread.currentThread().interrupt());
          return Thread.currentThread().isInterrupted();
        });

    assertEquals(Outcome.SUCCESS, end.outcome());
    assertEquals("false", end.output().asUtf8());
  }

  @Test
  void aTimeOutLeavesTheOutcomeOfAStepUnknownIfItStartsAtMostOnce() {
    Step<Boolean> pay =
        Step.of("pay", Boolean.class, () -> hanging.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS));
    RunOutput end =
        runHere(steps ->
            assertThrows(
                OutcomeUnknown.class,
                steps.start(pay.atMostOnce().timeout(Duration.ofMillis(1)))::get));

    assertEquals(Outcome.SUCCESS, end.outcome(), end.output()::asUtf8);
  }

  @Test
  void aCallAfterTheHandlersEndIsLogged() {
    runHere(steps -> "done");

    assertThrows(PermanentFailure.class, () -> run.step("late", () -> {}));
    assertTrue(warnings.get(0).contains("after its handler had ended"), warnings::toString);
  }

  @Test
  void aStopInterruptsAStepOnAnotherThreadAndWaitsForIt() throws Exception {
    Semaphore mayLeave = new Semaphore(0);
    Callable<String> slowToLeave =
        () -> {
          try {
            return hang();
          } finally {
            mayLeave.acquireUninterruptibly();
          }
        };
    Future<RunOutput> end =
        begin(
            steps -> threads.submit(() -> steps.step("reserve", String.class, slowToLeave)).get());
    await(hanging, 1);
    run.stop();
    await(interrupted, 1);

    assertThrows(TimeoutException.class, () -> end.get(200, TimeUnit.MILLISECONDS));
    mayLeave.release();
    assertEquals(Outcome.STEP, endOf(end).outcome());
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // the step awaits it
  void aStoppedStepLastsAsLongAsTheWorkOfItsStage() throws Exception {
    CompletableFuture<String> work = new CompletableFuture<>();
    Future<RunOutput> end =
        begin(steps ->
            steps.step(
                "reserve",
                Object.class,
                () -> {
                  hanging.release();
                  return work;
                }));
    await(hanging, 1);
    run.stop();

    assertThrows(TimeoutException.class, () -> end.get(200, TimeUnit.MILLISECONDS));
    work.complete("reserved");
    assertEquals(Outcome.STEP, endOf(end).outcome());
  }

  @Test
  void aWaitEndsTheRunAlthoughTheHandlersStageNeverEnds() throws Exception {
    Future<RunOutput> end =
        threads.submit(() ->
            run.run(steps -> {
              assertThrows(Error.class, () -> steps.sleep(Duration.ofHours(1)));
              return new CompletableFuture<>();
            }));

    assertEquals(Outcome.SUSPENDED, endOf(end).outcome());
  }

  private Future<RunOutput> begin(Script script) {
    return threads.submit(() -> runHere(script));
  }

  private static RunOutput endOf(Future<RunOutput> run) throws Exception {
    return run.get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private static void await(Semaphore events, int count) throws InterruptedException {
    assertTrue(events.tryAcquire(count, WAIT_SECONDS, TimeUnit.SECONDS));
  }

  private static Step<String> step(String name, Callable<String> work) {
    return Step.of(name, String.class, work);
  }

  private String hang() throws InterruptedException {
    hanging.release();
    try {
      new CountDownLatch(1).await();
      return "never";
    } finally {
      interrupted.release();
    }
  }

  @Test
  void warnsOnceOfFailuresInPlaceOfResults() {
    for (String id : List.of("a", "b")) {
      add("unkept:after:" + id);
      history.add(new HistoryEntry("ended:after:" + id, 0, Bytes.utf8(id + " does not fit")));
    }
    RunOutput end =
        runOf("")
            .run(steps -> {
              assertThrows(TasksException.class, () -> steps.resultOf("a").get());
              assertThrows(TasksException.class, () -> steps.resultOf("b").get());
              return CompletableFuture.completedStage(Bytes.utf8("caught").toArray());
            });
    assertEquals("caught", end.output().asUtf8());
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.get(0).contains("has completed: a does not fit"), warnings::toString);
  }

  @Test
  void storesAFailureInTheFormOf03OnlyAtLevel1() {
    for (boolean isAtLevel1 : List.of(true, false)) {
      takesNotes = !isAtLevel1;
      history.clear();
      history.add(new HistoryEntry("ended:after:a", 0, Bytes.utf8("a has failed")));
      RunOutput end =
          runOf("")
              .run(steps -> {
                assertThrows(TasksException.class, () -> steps.resultOf("a").get());
                return CompletableFuture.completedStage(new byte[0]);
              });
      StepCommand failure = ((StepRequest.Plain) end.requests().get(0)).command();
      String entry = ((StepCommand.Store) failure).value().asUtf8();
      assertEquals(isAtLevel1, entry.contains("\"java\":"), entry);
    }
  }

  @Test
  void warnsOnceOfTheSettingsOfAKindAtLevel1() {
    Kind<Void, Void> kind = Kind.of("slow", Void.class, Void.class).timeout(Duration.ofHours(1));
    runOf("").follow(kind);
    runOf("").follow(kind);
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(warnings.get(0).contains("ignore the time-out"), warnings::toString);
  }

  @Test
  void aStepThatIsGivenUpRunsOnlyWhenItIsAwaited() {
    List<String> ran = new CopyOnWriteArrayList<>();
    RunOutput end =
        runHere(steps -> {
          Pending<String> spare = steps.start(step("spare", () -> "" + ran.add("spare")));
          steps.giveUp(steps.start(step("never", () -> "" + ran.add("never"))));
          steps.giveUp(spare);
          steps.step("main", () -> ran.add("main"));
          return spare.get();
        });
    assertEquals("true", end.output().asUtf8());
    assertEquals(List.of("main", "spare"), ran);
  }

  @Test
  void aLoserThatIsGivenUpIsNotRetried() {
    CountDownLatch hasLost = new CountDownLatch(1);
    Callable<String> failing =
        () -> {
          hasLost.await();
          throw new IllegalStateException("down");
        };
    RunOutput end =
        runHere(steps -> {
          Pending<String> loser = steps.start(step("loser", failing).retries(3));
          steps.first("race", List.of(loser, steps.start(step("winner", () -> "won"))));
          steps.giveUp(loser);
          hasLost.countDown();
          return steps.signal("go");
        });
    assertEquals(List.of("signal:go"), Wait.fromBytes(end.output()).entries());
  }

  @Test
  void aReplayedRaceTakesBackThatAStepWasGivenUp() {
    history.add(new HistoryEntry("winner", 0, Bytes.utf8("\"won\"")));
    history.add(new HistoryEntry("first:race", 0, Bytes.utf8("winner")));
    List<String> ran = new CopyOnWriteArrayList<>();
    runOf("")
        .run(steps -> {
          Pending<String> loser = steps.start(step("loser", () -> "" + ran.add("loser")));
          steps.giveUp(loser);
          steps.first("race", List.of(loser, steps.start(step("winner", () -> "won"))));
          return CompletableFuture.completedStage(steps.signal("go"));
        });
    assertEquals(List.of("loser"), ran);
  }

  @Test
  void parallelStepsOverlap() throws Exception {
    CyclicBarrier meeting = new CyclicBarrier(3);
    Script script =
        steps -> {
          List<Pending<String>> all = new ArrayList<>();
          for (String name : List.of("a", "b", "c")) {
            all.add(steps.start(step(name, () -> meeting.await() >= 0 ? name : "")));
          }
          return steps.all(all);
        };
    assertEquals("[a, b, c]", endOf(begin(script)).output().asUtf8());
  }

  @Test
  void aTimerComesBeforeASlowStepWhichIsThenInterrupted() throws Exception {
    Future<RunOutput> end =
        begin(steps -> {
          Pending<Void> late = steps.timer("late", Duration.ofHours(1));
          return steps
              .first("race", List.of(steps.start(step("slow", this::hang)), late))
              .equals(late);
        });
    await(hanging, 1);
    add("timer:late");
    assertEquals("true", endOf(end).output().asUtf8());
    assertEquals(List.of("first:race"), entriesOf(endOf(end).requests()));
    await(interrupted, 1);
  }

  @Test
  void aSignalDuringAStepComesBeforeTheEndOfThatStep() throws Exception {
    Step<String> slow =
        step(
            "slow",
            () -> {
              add("signal:stop");
              return "done";
            });
    Script script =
        steps -> {
          Pending<byte[]> stop = steps.nextSignal("stop");
          return steps.first("race", List.of(steps.start(slow), stop)).equals(stop);
        };
    assertEquals("true", endOf(begin(script)).output().asUtf8());
  }

  @Test
  void aStopInterruptsAllStepsAndReportsNoFailure() throws Exception {
    Future<RunOutput> end =
        begin(steps -> {
          try {
            return steps.all(
                List.of(steps.start(step("a", this::hang)), steps.start(step("b", this::hang))));
          } catch (Exception e) {
            return steps.step("undo", String.class, () -> "undone");
          }
        });
    await(hanging, 2);
    run.stop();
    await(interrupted, 2);
    assertEquals(Outcome.STEP, endOf(end).outcome());
    assertEquals(List.of("begun:"), entriesOf(endOf(end).requests()));
    assertEquals(List.of(), history);
  }

  @Test
  void aFailedAttemptKeepsTheResultOfAStepThatWasStillRunning() throws Exception {
    CountDownLatch hasFailed = new CountDownLatch(1);
    Script script =
        steps -> {
          steps.start(step("slow", () -> "" + hasFailed.await(WAIT_SECONDS, TimeUnit.SECONDS)));
          try {
            return steps
                .start(
                    step(
                        "broken",
                        () -> {
                          throw new IOException("broken");
                        }))
                .get();
          } finally {
            hasFailed.countDown();
          }
        };
    RunOutput end = endOf(begin(script));
    assertEquals(Outcome.FAILURE, end.outcome());
    reports.add(entriesOf(end.requests())); // the result may also have left by itself
    assertTrue(reports.stream().anyMatch(it -> it.contains("slow")), reports::toString);
  }

  @Test
  void theReportOfARetrySaysThatAnotherStepStillWorks() throws Exception {
    takesNotes = true;
    Semaphore mayFail = new Semaphore(0);
    Callable<String> flaky =
        () -> {
          await(mayFail, 1);
          throw new IOException("down");
        };
    Future<RunOutput> running =
        begin(steps -> {
          steps.start(step("flaky", flaky).retries(1));
          return steps.start(step("slow", this::hang)).get();
        });

    assertEquals(List.of("begun:", "note:"), reports.poll(WAIT_SECONDS, TimeUnit.SECONDS));
    mayFail.release();
    assertEquals(
        List.of("start:retry:flaky:1", "note:stack", "note:working"),
        reports.poll(WAIT_SECONDS, TimeUnit.SECONDS));
    run.stop();
    endOf(running);
  }

  @Test
  void aWorkerWithoutThreadsFailsTheAttemptAndNotTheStep() {
    threads.shutdown();
    RunOutput end =
        runHere(steps -> {
          try {
            return steps.all(
                List.of(steps.start(step("a", () -> "")), steps.start(step("b", () -> ""))));
          } catch (Exception e) {
            return "compensated";
          }
        });
    assertEquals(Outcome.FAILURE, end.outcome());
    assertTrue(end.output().asUtf8().contains("no thread for step 'a'"));
  }

  private List<String> chunksAndSteps(RunOutput end) {
    assertEquals(Outcome.SUCCESS, end.outcome(), end.output().asUtf8());
    return Stream.concat(
            history.stream().map(HistoryEntry::name), entriesOf(end.requests()).stream())
        .filter(it -> it.startsWith("note:chunk:") || !it.contains(":"))
        .toList();
  }

  private void awaitReportWith(String entry) throws InterruptedException {
    List<String> report;
    do {
      report = reports.poll(WAIT_SECONDS, TimeUnit.SECONDS);
      assertNotNull(report, entry);
    } while (!report.contains(entry));
  }

  @Test
  void chunksLeaveWhileTheirStepWorksAlsoFromCallbacks() throws Exception {
    takesNotes = true;
    Script script =
        steps ->
            steps.step(
                "talk",
                String.class,
                () -> {
                  Consumer<String> out = steps.emitter();
                  for (int number = 1; number <= 3; number++) {
                    threads.submit(() -> out.accept("word")).get();
                    awaitReportWith("note:chunk:" + number + ":talk");
                  }
                  steps.emit("tail");
                  return "said";
                });
    assertEquals(
        List.of("note:chunk:4:talk", "talk"), chunksAndSteps(endOf(begin(script))).subList(3, 5));
  }

  @Test
  void refusesAChunkWhoseStepIsUnknown() throws Exception {
    takesNotes = true;
    RunOutput end =
        endOf(
            begin(steps ->
                steps.step(
                    "talk", Object.class, () -> threads.submit(() -> steps.emit("whose?")).get())));
    assertEquals(Outcome.PERMANENT_FAILURE, end.outcome());
    assertTrue(end.output().asUtf8().contains("emitter()"));
  }

  @Test
  void aTryThatHasTimedOutEmitsNothingMore() throws Exception {
    takesNotes = true;
    CompletableFuture<Consumer<String>> out = new CompletableFuture<>();
    Script script =
        steps -> {
          Step<String> slow = step("slow", () -> out.complete(steps.emitter()) + hang());
          afterExecute = out::join; // the time-out begins when the try has its emitter
          assertThrows(
              TimeoutException.class, steps.start(slow.timeout(Duration.ofMillis(1)))::get);
          return assertThrows(CancellationException.class, () -> out.get().accept("late"));
        };
    assertEquals(List.of(), chunksAndSteps(endOf(begin(script))));
  }

  @Test
  void aSteadyStreamLetsOtherStepsBegin() throws Exception {
    takesNotes = true;
    Semaphore talking = new Semaphore(0);
    Semaphore enough = new Semaphore(0);
    Script script =
        steps -> {
          steps.start(
              step(
                  "talk",
                  () -> {
                    Consumer<String> out = steps.emitter();
                    duringReport = () -> out.accept("more");
                    talking.release();
                    await(enough, 1);
                    return hang();
                  }));
          steps.step("one", () -> await(talking, 1));
          steps.step("two", () -> enough.release());
          return "";
        };
    var _ = begin(script);
    await(hanging, 1);
    run.stop();
  }

  @Test
  void aHandlerNeverGetsFarAheadOfItsChunks() throws Exception {
    takesNotes = true;
    Script script =
        steps -> {
          for (int emitted = 1; emitted <= 100; emitted++) {
            steps.emit(new byte[60_000]);
            assertTrue(
                history.stream().filter(it -> it.name().startsWith("note:chunk:")).count()
                    >= emitted - 2);
          }
          return "";
        };
    assertEquals(100, chunksAndSteps(endOf(begin(script))).size());
  }

  @Test
  void aFailedUploadFailsTheAttemptAndNotTheStep() throws Exception {
    takesNotes = true;
    Script script =
        steps -> {
          try {
            return steps.all(
                List.of(
                    steps.start(step("big", () -> "x".repeat(300_000))),
                    steps.start(step("small", () -> ""))));
          } catch (Throwable any) {
            return steps.step("compensate", String.class, () -> "undone");
          }
        };
    RunOutput end = endOf(begin(script));
    assertEquals(Outcome.FAILURE, end.outcome());
    assertTrue(end.output().asUtf8().contains("could not store a value of 300002 bytes"));
    assertFalse((reports + " " + entriesOf(end.requests())).matches(".*(compensate|:big).*"));
  }

  record Order(String customer, int parcels) {}

  private String warningsOf(String payload, Handler<Order, String> handler) {
    takesNotes = true;
    warnings.clear();
    runOf(payload).run(new KindHandler<>(Kind.of("order", Order.class, String.class), handler));
    return String.join("\n", warnings);
  }

  @Test
  void aTypedKindWarnsOfAMisspeltField() {
    Handler<Order, String> handler = (order, steps) -> "";
    assertEquals(
        "check the spelling in its payload: it has the fields [parcel], but the type has [parcels]",
        warningsOf("{\"customer\": \"Cy\", \"parcel\": 2}", handler));
    assertEquals("", warningsOf("{\"customer\": \"Cy\"}", handler));
    assertEquals("", warningsOf("{\"customer\": \"Cy\", \"parcels\": 2, \"gift\": true}", handler));
  }

  @Test
  void aTypedKindWarnsOfEachFailure() {
    Callable<String> charge =
        () -> {
          throw new IOException("bank down");
        };
    assertEquals(
        "an attempt has failed: bank down", warningsOf("{}", (order, steps) -> charge.call()));
    String unreadable = warningsOf("{\"parcels\": \"two\"}", (order, steps) -> "");
    assertTrue(unreadable.matches("an attempt has failed: .*at 'parcels'.*"), unreadable);
    String retried = warningsOf("{}", (order, steps) -> steps.step("charge", String.class, charge));
    assertTrue(retried.matches("a step has failed, .* ms: 'charge': bank down"), retried);
  }
}
