package dev.mesh.langchain4j.release05.calls;

import java.util.Optional;
import java.util.function.Supplier;

/** The state in memory that the work of one step may change, and that a replay would lose. */
public interface StepState {
  /**
   * Notes the state before the step, and returns a way to learn the changes after it.
   *
   * @param isAlone false if handler code runs beside the step
   */
  Supplier<Optional<Changes>> watch(boolean isAlone);

  /** Deals with the changes of a step that this run has skipped. */
  void replay(Changes changes);

  /** Fails the task if the handler lacks a value that the step has set, as with {@code carry}. */
  void checkVariables();
}
