package dev.mesh.task.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.ReportChecks;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.JobStep;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the report of a run says about its worker. Each verdict here is "OUTCOME NOTE". */
@Timeout(60)
class TryNotesTest {
  private static final Kind<Void, String> TYPED =
      Kind.of("order", Void.class, String.class).retries(0).doNotRetry(ArithmeticException.class);
  private static final Kind<Void, String> EXACT = TYPED.exact();

  private static final Step<String> SOUND = Step.of("pack", String.class, () -> "packed");
  private static final Step<String> BROKEN = failing(noRoute());

  interface Script {
    void run(Steps steps) throws Exception;
  }

  private final List<HistoryEntry> history = new CopyOnWriteArrayList<>();
  private int level = Behaviour.TRY_REPORTS.level();
  private Parking parking = Parking.NONE;
  private boolean endsPauses;
  private HandlerRun run;

  private static IOException noRoute() {
    return new IOException("no route");
  }

  private static PermanentFailure soldOut() {
    return new PermanentFailure("sold out");
  }

  private static Step<String> failing(Exception failure) {
    return Step.of("send", String.class, () -> raise(failure));
  }

  private static String raise(Exception failure) throws Exception {
    throw failure;
  }

  private static void attempt(Callable<?> call) {
    try {
      call.call();
    } catch (Exception expected) {
      // The handler goes on.
    }
  }

  private static void pause(Steps steps) throws Exception {
    steps.sleep(Duration.ofHours(1));
  }

  private static Arguments row(String what, Script script, String verdict) {
    return arguments(what, script, verdict);
  }

  static Stream<Arguments> firstRuns() {
    String failed = " failed 'send': no route";
    return Stream.of(
        row("a result", it -> {}, "SUCCESS"),
        row("a wait", TryNotesTest::pause, "SUSPENDED"),
        row("an exception", it -> raise(noRoute()), "FAILURE"),
        row("a permanent failure", it -> raise(soldOut()), "PERMANENT_FAILURE"),
        row("a permanent class", it -> raise(new ArithmeticException()), "PERMANENT_FAILURE"),
        row("a wrong version", it -> raise(new WrongVersion("too old")), "WRONG_VERSION"),
        row("a step", it -> it.step(SOUND), "SUCCESS good"),
        row("a step and a wait", then(it -> it.step(SOUND), TryNotesTest::pause), "SUSPENDED good"),
        row("a draw and a wait", then(it -> it.uuid(), TryNotesTest::pause), "SUSPENDED"),
        row(
            "a step and a permanent failure",
            then(it -> it.step(SOUND), it -> raise(soldOut())),
            "PERMANENT_FAILURE good"),
        row(
            "a step and an exception",
            then(it -> it.step(SOUND), it -> raise(noRoute())),
            "FAILURE failed no route"),
        row("no retry left", it -> it.step(BROKEN), "FAILURE" + failed),
        row("one retry left", it -> it.step(BROKEN.retries(1)), "SUSPENDED last 'send': no route"),
        row("two retries left", it -> it.step(BROKEN.retries(2)), "SUSPENDED" + failed),
        row("at most once", it -> it.step(BROKEN.atMostOnce()), "PERMANENT_FAILURE" + failed),
        row("a final failure", it -> it.step(BROKEN.finalFailure()), "PERMANENT_FAILURE" + failed),
        row(
            "a fallback",
            then(it -> attempt(() -> it.step(BROKEN)), it -> it.step(SOUND)),
            "SUCCESS" + failed),
        row(
            "a time-out",
            it -> attempt(() -> it.step(hanging().atMostOnce().timeout(Duration.ofMillis(1)))),
            "SUCCESS failed 'send': step 'send' has not ended within its time-out of 1 ms; find out whether it has had its effect"),
        row(
            "a failure that the handler calls permanent",
            then(it -> attempt(() -> it.step(BROKEN)), it -> raise(soldOut())),
            "PERMANENT_FAILURE none"),
        row("a permanent step", it -> it.step(failing(soldOut())), "PERMANENT_FAILURE none"),
        row(
            "a permanent class of the step",
            it -> it.step(BROKEN.retries(1).doNotRetry(IOException.class)),
            "PERMANENT_FAILURE none"),
        row(
            "a permanent class of the kind",
            it -> it.step(failing(new ArithmeticException())),
            "PERMANENT_FAILURE none"),
        row(
            "a wrong version in a step",
            it -> it.step(failing(new WrongVersion("too old"))),
            "WRONG_VERSION none"),
        row(
            "a result that cannot be stored",
            it -> it.step("pack", (Callable<byte[]>) () -> null),
            "PERMANENT_FAILURE none"),
        row(
            "an upload that fails",
            it -> it.startDetached("big", Kind.of("big", String.class, Void.class).task(big())),
            "FAILURE"));
  }

  private static String big() {
    return "x".repeat(300 * 1024);
  }

  private static Step<String> hanging() {
    return Step.of(
        "send",
        String.class,
        () -> {
          new CountDownLatch(1).await();
          return "";
        });
  }

  private static Script then(Script first, Script second) {
    return steps -> {
      first.run(steps);
      second.run(steps);
    };
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("firstRuns")
  void allKindsGiveTheSameVerdict(String what, Script script, String verdict) {
    assertEquals(verdict, verdictOf(TYPED, script));
    history.clear();
    assertEquals(verdict, verdictOf(EXACT, script), "an exact kind");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("firstRuns")
  void sendsNoNoteBelowItsLevel(String what, Script script, String verdict) {
    level--;
    assertEquals(verdict.split(" ", 2)[0], verdictOf(EXACT, script));
  }

  @Test
  void countsTheStepOfAPlainHandler() {
    TaskHandler plain =
        task ->
            CompletableFuture.completedStage(task.start(BROKEN.atMostOnce()).get().getBytes(UTF_8));

    assertEquals("PERMANENT_FAILURE failed 'send': no route", verdictOf(plain));
  }

  @Test
  void aJobHasTheRetriesOfItsTask() {
    Kind<Void, String> kind = Kind.job("order", Void.class, String.class).retries(2);
    Script job = it -> JobStep.run(it, any -> raise(noRoute()), any -> new byte[0]);

    assertEquals("SUSPENDED failed 'job': no route", verdictOf(kind, job));
    add("retry:job:1", "");
    assertEquals("SUSPENDED last 'job': no route", verdictOf(kind, job));
    add("retry:job:2", "");
    assertEquals("FAILURE failed 'job': no route", verdictOf(kind, job));
  }

  @Test
  void aLastTryThatHasRunIsNotAnnounced() {
    CountDownLatch tries = new CountDownLatch(2);
    Callable<String> send =
        () -> {
          tries.countDown();
          return raise(noRoute());
        };
    Duration pause = Duration.ofMillis(1);
    endsPauses = true;
    Script script =
        steps -> {
          steps.start(Step.of("keepsTheRun", () -> tries.await()));
          steps.step(Step.of("send", String.class, send).retries(1).backoff(pause, pause));
        };

    assertEquals("FAILURE failed 'send': no route", verdictOf(TYPED, script));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoredFailureCountsOnce(boolean isExact) {
    Script script =
        steps -> {
          try {
            steps.step(BROKEN);
          } catch (IOException e) {
            pause(steps);
            throw e;
          }
        };

    assertEquals("SUSPENDED failed 'send': no route", verdictOf(kind(isExact), script));
    add("sleep:1", "");
    assertEquals("FAILURE none", verdictOf(kind(isExact), script));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFailureOfAChildDoesNotCount(boolean isExact) {
    Script parent = it -> it.start("pay", TYPED.task(null)).get();

    assertEquals("SUSPENDED", verdictOf(kind(isExact), parent));
    add("ended:child:pay", "it has failed");
    assertEquals("FAILURE none", verdictOf(kind(isExact), parent));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelIsNeitherGoodNorBad(boolean isExact) {
    verdictOf(kind(isExact), TryNotesTest::pause);
    add("cancel:", "t");

    assertEquals("SUCCESS none", verdictOf(kind(isExact), TryNotesTest::pause));
  }

  @Test
  void aStepThatACancelInterruptsDoesNotCount() {
    Step<String> interrupted =
        Step.of(
            "send",
            String.class,
            () -> {
              add("cancel:", "t");
              run.noticeCancel();
              return hanging().work().call();
            });

    assertEquals("SUCCESS none", verdictOf(EXACT, it -> it.step(interrupted)));
  }

  @Test
  void aStoppedRunHasNoVerdict() {
    Step<String> stopped =
        Step.of(
            "send",
            String.class,
            () -> {
              run.stop();
              throw noRoute();
            });

    assertEquals("STEP", verdictOf(EXACT, it -> it.step(stopped)));
  }

  @Test
  void anExceptionCountsOnceIfItsUndosTakeSeveralRuns() {
    Script script = then(it -> it.step(SOUND.undo(was -> pause(it))), it -> raise(noRoute()));

    assertEquals("SUSPENDED failed no route", verdictOf(EXACT, script));
    add("sleep:1", "");
    assertEquals("PERMANENT_FAILURE", verdictOf(EXACT, script));
  }

  @Test
  void theFailureOfAnUndoCounts() {
    Script script =
        then(it -> it.step(SOUND.undo(was -> raise(noRoute()))), it -> raise(soldOut()));

    assertEquals("PERMANENT_FAILURE failed no route", verdictOf(EXACT, script));
  }

  @Test
  void aKeptRunBeginsAgainAfterEachWait() {
    List<String> waits = new ArrayList<>();
    parking =
        new Parking() {
          @Override
          public boolean isOffered(boolean isInManyUndos) {
            return true;
          }

          @Override
          public Optional<RunInput> park(RunOutput wait, long heapBytes) {
            waits.add(accept(wait));
            add("sleep:" + waits.size(), "");
            return Optional.of(input());
          }
        };
    Script script =
        steps -> {
          attempt(() -> steps.step(BROKEN));
          pause(steps);
          pause(steps);
          steps.step(SOUND);
        };

    assertEquals("SUCCESS good", verdictOf(EXACT, script));
    assertEquals(List.of("SUSPENDED failed 'send': no route", "SUSPENDED"), waits);
  }

  @Test
  void aLongErrorFitsIntoTheNote() {
    String verdict = verdictOf(EXACT, it -> it.step(failing(new IOException("😀 ".repeat(5_000)))));

    assertTrue(verdict.startsWith("FAILURE failed 'send': 😀") && verdict.endsWith("..."), verdict);
  }

  // ---- a ledger of one task

  private static Kind<Void, String> kind(boolean isExact) {
    return isExact ? EXACT : TYPED;
  }

  private String verdictOf(Kind<Void, String> kind, Script script) {
    return verdictOf(
        new KindHandler<>(
            kind,
            (payload, steps) -> {
              script.run(steps);
              return "done";
            }));
  }

  private String verdictOf(TaskHandler handler) {
    run = new HandlerRun(input(), new Host(), parking);
    return accept(run.run(handler));
  }

  private String accept(RunOutput report) {
    ReportChecks.check(report, level).requests().forEach(this::store);
    StringBuilder verdict = new StringBuilder(report.outcome().name());
    report.requests().stream()
        .filter(it -> EntryKind.TRY.matches(it.entry()))
        .forEach(it -> verdict.append(' ').append(valueOf(it).asUtf8()));
    return verdict.toString();
  }

  private RunInput input() {
    return new RunInput(
        "t",
        "order",
        Bytes.EMPTY,
        1,
        1,
        Optional.empty(),
        TaskMetadata.NONE,
        new HistoryPage(List.copyOf(history), false),
        LargeValue.MAX_BYTES,
        List.of(),
        Attempt.first(Optional.of("seed")));
  }

  private void add(String entry, String value) {
    history.add(new HistoryEntry(entry, 0, Bytes.utf8(value)));
  }

  private void store(StepRequest request) {
    if (request.showsSteps()) {
      history.add(new HistoryEntry(request.entry(), 0, valueOf(request)));
    }
    if (endsPauses && EntryKind.START.kindOfSubject(request.entry()) == EntryKind.RETRY) {
      add(EntryKind.START.subjectOf(request.entry()), "");
    }
  }

  private static Bytes valueOf(StepRequest request) {
    if (request instanceof StepRequest.Child it) {
      return new Started.Child("c", it.check(), it.isDetached()).toBytes();
    }
    return ((StepRequest.Plain) request).command() instanceof StepCommand.Store it
        ? it.value()
        : Bytes.EMPTY;
  }

  private final class Host implements RunHost {
    @Override
    public void store(List<StepRequest> requests) {
      requests.forEach(TryNotesTest.this::store);
    }

    @Override
    public HistoryPage read(int from) {
      return new HistoryPage(history.stream().skip(from).toList(), false);
    }

    @Override
    public LargeValue putValue(Bytes content) {
      throw new IllegalStateException("the disk is full");
    }

    @Override
    public void execute(Runnable work) {
      new Thread(work).start();
    }

    @Override
    public void later(long millis, Runnable action) {}

    @Override
    public int level() {
      return level;
    }

    @Override
    public String describe(Throwable failure) {
      return String.valueOf(failure.getMessage());
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }
}
