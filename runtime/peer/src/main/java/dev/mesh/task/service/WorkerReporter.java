package dev.mesh.task.service;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Worker;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Steps.Step;

/**
 * Reports the results and progress of runs to the worker, on the node's event loop. Thread-safe.
 */
record WorkerReporter(TaskNode node, Worker worker) implements Executions.Listener {
  /** Does not wake the loop: short runs end before anybody needs to know that they have started. */
  @Override
  public void started(AwardId run) {
    node.runLater(() -> worker.started(run, node.now()));
  }

  /** Does not wake the loop: a short run ends before anybody needs the step. */
  @Override
  public void stepped(AwardId run, Step step) {
    node.runLater(() -> worker.stepped(run, step, node.now()));
  }

  @Override
  public void flush() {
    node.wake();
  }

  @Override
  public void ended(AwardId run, Outcome outcome, Bytes output, long nanos) {
    node.run(() -> worker.ended(run, outcome, output, nanos, node.now()));
  }

  @Override
  public void progressed(AwardId run, String text) {
    node.run(() -> worker.progress(run, text));
  }
}
