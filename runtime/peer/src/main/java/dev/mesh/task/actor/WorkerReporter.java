package dev.mesh.task.actor;

import dev.mesh.clock.MeshClock;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.worker.Worker;
import dev.mesh.task.service.Executions;
import java.time.InstantSource;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Carries the results and progress of runs from the handlers' threads to the {@link WorkerActor}.
 * They wait in a queue beside the mailbox, because every message wakes the event loop, and most of
 * them need not. Thread-safe, except for {@link #drain}.
 */
final class WorkerReporter implements Executions.Listener {
  private final Worker worker;
  private final InstantSource clock;
  private final Runnable wake;
  private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean awake = new AtomicBoolean();

  /**
   * @param wake asks the actor to call {@link #drain}
   */
  WorkerReporter(Worker worker, InstantSource clock, Runnable wake) {
    this.worker = worker;
    this.clock = clock;
    this.wake = wake;
  }

  /** Passes the waiting events to the worker. Called by the actor. */
  void drain() {
    awake.set(false);
    for (Runnable next; (next = events.poll()) != null; ) {
      next.run();
    }
  }

  /** Does not wake the loop: short runs end before anybody needs to know that they have started. */
  @Override
  public void started(AwardId run) {
    long startedAt = clock.millis();
    events.add(() -> worker.started(run, startedAt, MeshClock.monotonicMillis()));
  }

  @Override
  public void stepped(AwardId run, List<StepCommand> commands) {
    events.add(() -> worker.stepped(run, commands, MeshClock.monotonicMillis()));
    flush();
  }

  private void flush() {
    if (!awake.get() && awake.compareAndSet(false, true)) {
      wake.run();
    }
  }

  @Override
  public void left(AwardId run) {
    events.add(() -> worker.left(run));
    flush();
  }

  @Override
  public void ended(Result result, long nanos) {
    events.add(() -> worker.ended(result, nanos, MeshClock.monotonicMillis()));
    flush();
  }

  @Override
  public void progressed(AwardId run, String text) {
    events.add(() -> worker.progress(run, text));
    flush();
  }
}
