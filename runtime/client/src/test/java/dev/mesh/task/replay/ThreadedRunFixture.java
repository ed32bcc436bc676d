package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** One exact run whose steps work on real threads. */
@Timeout(60)
abstract class ThreadedRunFixture {
  private static final Kind<Void, String> ORDER =
      Kind.of("order", Void.class, String.class).exact();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  final List<HistoryEntry> history = new CopyOnWriteArrayList<>();
  final List<List<String>> reports = new CopyOnWriteArrayList<>();
  final List<String> effects = new CopyOnWriteArrayList<>();
  final Semaphore begun = new Semaphore(0);
  final Semaphore answers = new Semaphore(0);
  volatile Runnable duringReport = () -> {};

  /** Runs when a try has got its thread, and before its time-out begins. */
  volatile Runnable afterExecute = () -> {};

  volatile Duration grace = Duration.ZERO;

  /** Gets a permit for each failure that the run has recorded for a retry. */
  final Semaphore retried = new Semaphore(0);

  final HandlerRun run =
      new HandlerRun(
          new RunInput(
              "t",
              "order",
              Bytes.EMPTY,
              1,
              1,
              Optional.empty(),
              TaskMetadata.NONE,
              HistoryPage.EMPTY,
              1_000,
              List.of(),
              Attempt.UNKNOWN),
          new Host());

  /** Lets nothing leave by itself. */
  private final class Host implements RunHost {
    @Override
    public void store(List<StepRequest> requests) {
      reports.add(entriesOf(requests));
      duringReport.run();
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
    public Duration graceOfTry() {
      return grace;
    }

    @Override
    public void later(long millis, Runnable action) {}

    @Override
    public int level() {
      return Build.LATEST_LEVEL;
    }

    @Override
    public String describe(Throwable failure) {
      retried.release();
      return failure.toString();
    }

    @Override
    public void warn(String message) {}

    @Override
    public void progress(String note) {}

    @Override
    public void print(String text) {}
  }

  @AfterEach
  void stopThreads() {
    answers.release(10);
    threads.shutdownNow();
  }

  static List<String> entriesOf(List<StepRequest> requests) {
    return requests.stream().map(StepRequest::entry).toList();
  }

  Future<RunOutput> start(Handler<Void, String> handler) {
    return start(Duration.ZERO, handler);
  }

  Future<RunOutput> start(Duration undoGrace, Handler<Void, String> handler) {
    return threads.submit(() -> run.run(new KindHandler<>(ORDER.undoGrace(undoGrace), handler)));
  }

  void cancel() {
    history.add(new HistoryEntry("cancel:", 0, Bytes.utf8("t")));
    run.noticeCancel();
  }

  String did(String effect) {
    effects.add(effect);
    return effect;
  }

  /** Returns a step that has its effect when it gets an answer. */
  Step<String> slow(String name) {
    return Step.of(
        name,
        String.class,
        () -> {
          begun.release();
          answers.acquire();
          return did(name);
        });
  }

  /** Waits until the handler's thread is in a wait with a limit, or has left the run. */
  void awaitTimedWait() {
    while (run.thread().filter(it -> it.getState() != Thread.State.TIMED_WAITING).isPresent()) {
      LockSupport.parkNanos(100_000);
    }
  }
}
