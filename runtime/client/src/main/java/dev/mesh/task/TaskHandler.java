package dev.mesh.task;

import java.util.concurrent.CompletionStage;

/**
 * Runs the tasks of one kind. A handler must be thread-safe, because several threads may call it at
 * once. It may block.
 *
 * <p>A handler may run more than once for a task, for example when its peer is lost. The mesh
 * accepts one result at most, but effects on an external system may happen twice, unless that
 * system checks {@link TaskContext#token()}.
 */
@FunctionalInterface
public interface TaskHandler {

  /**
   * Runs a task and returns its result, at most {@code mesh.tasks.max-payload} bytes.
   *
   * @throws Exception if this attempt has failed; a {@link PermanentFailure} if a retry cannot
   *     help. A stage that fails with such an exception has the same meaning
   */
  CompletionStage<byte[]> handle(TaskContext context) throws Exception;
}
