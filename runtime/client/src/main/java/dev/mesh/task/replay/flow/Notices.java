package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import java.util.Optional;
import java.util.function.Supplier;

/** Brings the worker's news to an exact run: the cancel of its task, and the worker's own stop. */
public final class Notices {
  private final RunHistory history;
  private final StepRunner steps;
  private final Supplier<HandlerRules> rules;
  private volatile boolean isCancelled;
  private volatile boolean isHandingOver;

  /**
   * The step that works on the handler's thread, which therefore cannot interrupt that step.
   * Guarded by this object.
   */
  private Optional<StepWork> exposed = Optional.empty();

  public Notices(RunHistory history, StepRunner steps, Supplier<HandlerRules> rules) {
    this.history = history;
    this.steps = steps;
    this.rules = rules;
  }

  /** Notes that the task's history has got {@code cancel:}. Any thread may call this. */
  public synchronized void cancel() {
    if (!isCancelled) {
      isCancelled = true;
      exposed.ifPresent(steps.tries::halt);
      steps.wake();
    }
  }

  public boolean isCancelled() {
    return isCancelled;
  }

  /** Lets no further step begin. Any thread may call this. */
  public void handOver() {
    isHandingOver = true;
  }

  boolean isHandingOver() {
    return isHandingOver && rules.get().isExact();
  }

  /** Reads the history on, if it lacks a cancel that the worker has heard of. */
  void readCancel() throws InterruptedException {
    if (isCancelled && rules.get().isExact() && !history.has(EntryKind.CANCEL)) {
      history.refresh();
      isCancelled = history.has(EntryKind.CANCEL);
    }
  }

  /** Does the work of a step on this thread, where a cancel interrupts it. */
  void runExposed(StepWork step) {
    expose(Optional.of(step).filter(it -> it.isInterruptible() && rules.get().isExact()));
    try {
      steps.runHere(step);
    } finally {
      expose(Optional.empty());
    }
  }

  private synchronized void expose(Optional<StepWork> step) {
    exposed = step;
    step.filter(any -> isCancelled).ifPresent(steps.tries::halt);
  }
}
