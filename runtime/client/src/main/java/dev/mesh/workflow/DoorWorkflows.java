package dev.mesh.workflow;

import dev.mesh.task.Task;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Implements {@link Workflows} for any {@link Door}. */
record DoorWorkflows(Door door) implements Workflows {
  @Override
  public <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler) {
    door.handle(new KindHandler<>(kind, handler));
  }

  @Override
  public <R> TaskHandle<R> start(TypedTask<R> task) {
    TaskHandle.join(door.blocking().enqueue(task.untyped()));
    return task(task.kind, task.untyped().id());
  }

  @Override
  public <R> CompletionStage<TaskHandle<R>> startAsync(TypedTask<R> task) {
    return door.enqueue(task.untyped()).thenApply(stored -> task(task.kind, task.untyped().id()));
  }

  @Override
  public <R> TaskHandle<R> task(Kind<?, R> kind, String id) {
    return new TaskHandle<>(
        door, kind, Task.checkId(Objects.requireNonNull(id, "the task's id is null")));
  }

  @Override
  public void close() {
    door.close();
  }
}
