package dev.mesh.task.steps;

import java.util.Optional;

/** How far a long step has come, for its next try. Thread-safe. */
public interface Checkpoint {
  /** Returns the value that this step has saved last, in any try; empty if there is none. */
  <T> Optional<T> load(Class<T> type);

  /**
   * Stores a value as JSON, and returns when a majority has it. The checkpoints of a task's open
   * steps may have 32 KiB together. The text that the step has emitted so far stays if the step
   * resumes here. A try that has timed out saves nothing.
   */
  void save(Object value) throws InterruptedException;
}
