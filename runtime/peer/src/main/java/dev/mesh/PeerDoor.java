package dev.mesh;

import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** The calls of {@link Mesh#workflows}. */
record PeerDoor(Tasks tasks, Runnable closing, BooleanSupplier hasEnded) implements Door {
  @Override
  public void handle(KindHandler<?, ?> handler) {
    if (hasEnded.getAsBoolean()) {
      throw new IllegalStateException(
          "this peer has ended, and cannot handle '%s'; start another one"
              .formatted(handler.kind()));
    }
    tasks.handle(handler.kind().name(), handler);
  }

  @Override
  public CompletionStage<?> enqueue(Task task) {
    return tasks.enqueue(task);
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return tasks.await(id, wait);
  }

  @Override
  public CompletionStage<?> signal(String id, String name, String signalId, byte[] value) {
    return tasks.queueSignal(id, name, signalId, value);
  }

  @Override
  public CompletionStage<?> cancel(String id) {
    return tasks.cancel(id);
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    return tasks.key(name);
  }

  @Override
  public void close() {
    closing.run();
  }
}
