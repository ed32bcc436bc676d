package dev.mesh.task.cache;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.checks.RunChecks;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/**
 * The work on one award of a task, up to its next wait or its end. A turn completes the history
 * from the worker's {@link RunCache}. Then it resumes the task's kept run, or else begins a new
 * run. Thread-safe.
 */
public final class Turn {
  private static final HistoryPage UNREAD = new HistoryPage(List.of(), true);

  final RunInput task;
  final RunHost host;
  final RunChecks checks;
  private final RunCache cache;
  private final LockWait lockWait = new LockWait();
  private final CountDownLatch ended = new CountDownLatch(1);

  // Guarded by this object. A kept run outlives its turn, and then is no longer the turn's to stop.
  private Optional<HandlerRun> run = Optional.empty();
  private Optional<RunOutput> output = Optional.empty();
  private boolean isStopped;
  private boolean isCancelled;
  private boolean isHandingOver;

  public Turn(RunInput task, RunHost host, RunCache cache) {
    this(task, host, cache, RunChecks.OF_ENVIRONMENT);
  }

  public Turn(RunInput task, RunHost host, RunCache cache, RunChecks checks) {
    this.checks = checks;
    this.task = task;
    this.host = host;
    this.cache = cache;
  }

  /**
   * Returns when the handler waits or has ended. A handler that is not kept runs on this thread.
   */
  public RunOutput run(TaskHandler handler) {
    if (task.attempt() == 1) {
      Cleanups.stoppedBefore(task.id()).ifPresent(this::dropStopped);
    }
    Optional<HostedRun> parked = cache.takeRun(task.kind(), task.id());
    Optional<HistoryCopy> cached =
        cache.takeHistory(task.id()).or(() -> parked.map(it -> it.history));
    Optional<CachedPart> part = CachedPart.in(task.history().entries());
    Optional<HistoryCopy> meant = part.flatMap(it -> cached.filter(copy -> copy.isMeantBy(it)));

    HistoryCopy history = meant.orElseGet(HistoryCopy::new);
    HistoryPage news =
        meant.isPresent()
            ? history.replace(part.orElseThrow(), task.history())
            : part.isPresent() ? UNREAD : task.history();
    history.append(news);
    HostedRun hosted = parked.orElse(null);
    if (hosted == null || !hosted.resume(this, handler, history, news)) {
      parked.ifPresent(HostedRun::evictAndWait);
      hosted = new HostedRun(cache, this, handler, history, news.isCut());
      hosted.start();
    }
    RunOutput end = awaitOutput();
    hosted.check(end);
    return end;
  }

  private void dropStopped(String id) {
    cache.takeHistory(id);
    cache.takeRun(task.kind(), id).ifPresent(HostedRun::evictAndWait);
  }

  /** A stop interrupts the handler's own thread, and the turn ends when that thread has left. */
  private RunOutput awaitOutput() {
    while (ended.getCount() > 0) {
      try {
        ended.await();
      } catch (InterruptedException e) {
        stop();
      }
    }
    synchronized (this) {
      return output.orElseThrow();
    }
  }

  // ---- for the run

  void begin(HandlerRun next) {
    synchronized (this) {
      run = Optional.of(next);
      if (isCancelled) {
        next.noticeCancel();
      }
      if (isHandingOver) {
        next.handOver();
      }
      if (!isStopped) {
        return;
      }
    }
    next.stop();
  }

  /** Lets go of a run that parks. Returns false, and does nothing, if the turn was stopped. */
  synchronized boolean release() {
    if (isStopped()) {
      return false;
    }
    run = Optional.empty();
    return true;
  }

  void end(RunOutput report) {
    synchronized (this) {
      output = Optional.of(report);
      isStopped = isStopped || (isHandingOver && report.outcome() == Outcome.STEP);
    }
    ended.countDown();
  }

  // ---- for the worker

  /** See {@link HandlerRun#stop}. */
  public void stop() {
    Optional<HandlerRun> present;
    synchronized (this) {
      isStopped = true;
      present = run;
    }
    present.ifPresent(HandlerRun::stop);
  }

  /** See {@link HandlerRun#noticeCancel}. */
  public synchronized void noticeCancel() {
    isCancelled = true;
    run.ifPresent(HandlerRun::noticeCancel);
  }

  /** See {@link HandlerRun#handOver}. A turn that ends so counts as stopped. */
  public synchronized void handOver() {
    isHandingOver = true;
    run.ifPresent(HandlerRun::handOver);
  }

  public synchronized boolean isStopped() {
    return isStopped;
  }

  /** Returns the thread that runs the handler now. */
  public Optional<Thread> thread() {
    return present().flatMap(HandlerRun::thread);
  }

  /** Returns whether the handler has waited for a lock for a while. Ask about twice a second. */
  public boolean waitsForLock() {
    return lockWait.lasts(thread());
  }

  /** See {@link HandlerRun#stoppedReport}. */
  public RunOutput stoppedReport() {
    return present()
        .map(HandlerRun::stoppedReport)
        .orElseGet(() -> new RunOutput(Outcome.STEP, Bytes.EMPTY, List.of()));
  }

  /** Returns whether only a decision may fail the task of the run. */
  public boolean waitsForFix() {
    return present().filter(HandlerRun::waitsForFix).isPresent();
  }

  /** See {@link HandlerRun#failure}. */
  public Optional<Throwable> failure() {
    return present().flatMap(HandlerRun::failure);
  }

  /** See {@link HandlerRun#lateResults}. */
  public List<StepRequest> lateResults() {
    return present().map(HandlerRun::lateResults).orElse(List.of());
  }

  private synchronized Optional<HandlerRun> present() {
    return run;
  }
}
