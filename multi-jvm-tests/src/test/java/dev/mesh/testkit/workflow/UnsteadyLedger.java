package dev.mesh.testkit.workflow;

import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.task.cache.RunCache;
import java.util.ArrayDeque;
import java.util.Deque;

/** The ledger of a kit whose worker keeps runs, stops and dies, and whose leader changes. */
public final class UnsteadyLedger extends KillingLedger implements AutoCloseable {
  public final WorkflowKit kit;

  private final boolean replaysEveryStep;
  private final Deque<RunCache> caches = new ArrayDeque<>();
  private int pointsToKill;
  private Runnable onKill = () -> {};

  public UnsteadyLedger(boolean replaysEveryStep) {
    this.replaysEveryStep = replaysEveryStep;
    kit = new WorkflowKit(this, replaysEveryStep, 20_000_000);
    startWorker();
  }

  private void startWorker() {
    caches.push(replaysEveryStep ? RunCache.none() : new RunCache(0, 1 << 30, 1 << 30));
  }

  @Override
  RunCache workerCache() {
    return caches.element();
  }

  /** Kills the worker at a point, counted from 1. Each report has one before it and one after. */
  public void killAt(int point, Runnable listener) {
    pointsToKill = point;
    onKill = listener;
  }

  @Override
  Answer answer(Call call) {
    killsAt(call);
    Answer answer = super.answer(call);
    return killsAt(call) ? super.answer(call) : answer;
  }

  private boolean killsAt(Call call) {
    boolean isDue = call instanceof WorkerCall.Finish && --pointsToKill == 0;
    if (isDue) {
      onKill.run();
      killWorker();
    }
    return isDue;
  }

  @Override
  public void killWorker() {
    super.killWorker();
    startWorker();
  }

  public void stopWorker() {
    kit.worker.handOver();
    startWorker();
  }

  public void electLeader() {
    changeLeader();
  }

  @Override
  public void close() {
    caches.forEach(RunCache::close);
    state().checkInvariants();
  }
}
