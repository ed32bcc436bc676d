package dev.mesh.task.calls;

import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Submits a task and waits for its end with one call to the ledger. Thread-safe. */
public interface WatchedSubmissions {
  /**
   * A task that the mesh has.
   *
   * @param submitted has the latest view of the task
   * @param rest the wait that the caller has yet to pass to {@link Tasks#await}; empty if the view
   *     is already the answer of such a call
   */
  record Watched(Tasks.Submitted submitted, Optional<Duration> rest) {}

  /**
   * Works like {@link Tasks#enqueue}, and may use a part of {@code wait} before it answers. Fails
   * only if the task is not known to be accepted.
   *
   * @param onAccepted gets the open task if the answer is held back. It must not block
   */
  CompletionStage<Watched> enqueueAndWatch(
      Task task, Duration wait, Consumer<Supplier<TaskView>> onAccepted);
}
