package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.Step;

/** Watches the calls of one run. It may warn, or end the attempt by throwing. */
public interface CallObserver {
  /** Sees a step before that step gets its name. */
  default void beforeStep(Step<?> given) {}

  default void onStepAdded(Step<?> given, StepWork step) {}

  /**
   * Sees a {@code Mono} or {@code Flux} that the handler has returned. Any thread may call this.
   */
  default void beforeSubscription(Object work) throws Exception {}

  /**
   * Sees that a framework calls the handler once more in the same run.
   *
   * @param failure how the previous call of the handler has ended
   */
  void beforeReentry(Throwable failure, boolean hasTakenSignal);
}
