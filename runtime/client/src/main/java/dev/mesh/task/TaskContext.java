package dev.mesh.task;

import dev.mesh.json.MeshJson;
import dev.mesh.task.steps.WrongVersion;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The task that a handler runs. A workflow gets it as {@link dev.mesh.workflow.Steps}. Thread-safe.
 */
public interface TaskContext extends DurableSteps {
  /** Returns the id of the task. During a clean-up, that is the id of the cancelled task. */
  String id();

  String kind();

  /**
   * Returns a copy of the payload. A workflow gets its payload as the first parameter of its {@link
   * dev.mesh.workflow.Handler}.
   */
  byte[] payload();

  /**
   * Returns the payload, read from JSON. A workflow gets its payload as the first parameter of its
   * {@link dev.mesh.workflow.Handler}.
   *
   * @throws WrongVersion if the payload is not of this type
   */
  @SuppressWarnings("TypeParameterUnusedInFormals")
  default <T> T payloadAs(Type type) {
    try {
      return MeshJson.read(payload(), type);
    } catch (IllegalArgumentException e) {
      throw new WrongVersion(e.getMessage());
    }
  }

  /**
   * Returns the number of this run, from 1. A wait in {@link DurableSteps} ends the run, and the
   * task continues with a new run. To count the tries of a step, use {@link #tryNumber}.
   */
  int attempt();

  /**
   * Returns the fencing token of this attempt. A later attempt has a greater token. So an external
   * system can refuse writes from outdated attempts by remembering the greatest token it has seen.
   * To let that system recognize a repeated step, send {@link #idempotencyKey} instead.
   */
  long token();

  Optional<Instant> deadline();

  /** Returns the fields that the mesh passes on from the submitter. */
  default TaskMetadata metadata() {
    return TaskMetadata.NONE;
  }

  /** Returns the task's headers, see {@link Task#header}. */
  default Map<String, String> headers() {
    return metadata().headers();
  }

  /** Reports progress. The mesh shows the latest note with the task, cut at 200 characters. */
  void progress(String note);

  /**
   * Adds a line to the task's {@linkplain TaskView#warnings warnings}, which stay after its end,
   * and logs it. A line that the task has already is not added again. Steps may call this, too.
   */
  default void warn(String warning) {
    progress(warning);
  }

  /**
   * Adds text to the output that operators see while the handler runs. The peer keeps the last
   * 16,000 characters until the run ends.
   */
  void print(String text);

  /**
   * Returns whether the result is no longer wanted, because the task was cancelled, has expired, or
   * went to another peer. The thread that called the handler is also interrupted then. After the
   * cancel of an exact task, only its steps outside {@code uncancellable} are interrupted.
   */
  boolean cancelled();
}
