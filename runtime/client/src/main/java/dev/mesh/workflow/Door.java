package dev.mesh.workflow;

import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/** The untyped calls on which {@link Workflows} stands. They fail with {@link TasksException}. */
@API(status = API.Status.INTERNAL)
public interface Door {
  void handle(KindHandler<?, ?> handler);

  CompletionStage<?> enqueue(Task task);

  /** Returns a task when it has ended, or when the wait is over. */
  CompletionStage<TaskView> await(String id, Duration wait);

  /** Returns a task when it has ended. */
  default CompletionStage<TaskView> awaitEnd(String id) {
    CompletableFuture<TaskView> turn;
    do { // a blocking wait has ended already, and must not grow the stack
      turn = await(id, longestWait()).toCompletableFuture();
    } while (turn.isDone() && !turn.isCompletedExceptionally() && !turn.join().status().terminal());
    return turn.thenCompose(
        it -> it.status().terminal() ? CompletableFuture.completedStage(it) : awaitEnd(id));
  }

  /** Returns how long one of the waits of {@link #awaitEnd} takes. */
  default Duration longestWait() {
    return Duration.ofDays(1);
  }

  CompletionStage<?> signal(String id, String name, String signalId, byte[] value);

  CompletionStage<?> cancel(String id);

  CompletionStage<KeyStatus> key(String name);

  /** Returns these calls for a thread that works in the background. */
  default Door forOtherThread() {
    return this;
  }

  /** Returns these calls for a thread that waits for each stage, and so may do the work itself. */
  default Door blocking() {
    return this;
  }

  void close();

  default Workflows workflows() {
    return new DoorWorkflows(this);
  }
}
