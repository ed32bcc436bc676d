package dev.mesh.task.replay.ending;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.List;

/**
 * The ways from the end of a handler to the end of its task, which depend on the mode of the run.
 * {@link ExactEndings} has those of an exact run. An instance serves one run.
 */
public interface Endings {
  /** The name of {@code continueAsNew} as the place of a cancel. */
  String CONTINUE = "continueAsNew:";

  /** Returns when the result may be reported. Any exception counts as the handler's own. */
  void beforeResult() throws Exception;

  /** Returns when the task may start afresh. */
  void beforeContinuation() throws Exception;

  /** Returns the report of a handler that has thrown. */
  RunOutput afterFailure(Throwable thrown);

  /**
   * Runs the undos so far, for the handler's call {@code unwind}. The caller shields and mutes its
   * scope.
   */
  default void unwind() {}

  // ---- for the report

  /** Returns whether this mode retries no task after an exception, although others do. */
  default boolean isPermanent(Throwable failure) {
    return false;
  }

  /** Finishes the work that must precede the report of a failure. */
  default void beforeFailure(Throwable failure) {}

  /** Notes that the mesh may retry the task after a failure. */
  default void beforeRetry(Throwable failure) {}

  /** Returns the requests that go with a report if the history lacks {@code mesh.exact}. */
  List<StepRequest> lastRequestsWithoutMark(Outcome outcome, Bytes output);
}
