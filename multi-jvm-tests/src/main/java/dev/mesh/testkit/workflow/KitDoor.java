package dev.mesh.testkit.workflow;

import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The calls of {@link WorkflowKit#workflows}. Each has ended when it returns. */
record KitDoor(WorkflowKit kit) implements Door {
  @Override
  public void handle(KindHandler<?, ?> handler) {
    kit.handle(handler.kind().name(), handler);
  }

  @Override
  public CompletionStage<?> enqueue(Task task) {
    return now(() -> kit.submit(task));
  }

  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return now(() -> kit.viewAfter(id, wait));
  }

  @Override
  public CompletionStage<TaskView> awaitEnd(String id) {
    return now(() -> kit.viewAtEnd(id));
  }

  @Override
  public CompletionStage<?> signal(String id, String name, String signalId, byte[] value) {
    return now(() -> kit.queueSignal(id, name, signalId, value));
  }

  @Override
  public CompletionStage<?> cancel(String id) {
    return now(() -> kit.cancel(id));
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    return now(() -> kit.key(name));
  }

  @Override
  public Door forOtherThread() {
    throw new UnsupportedOperationException(
        "the kit has no threads, and so no outbox; test the outbox with Mesh.start");
  }

  @Override
  public void close() {}

  private static <T> CompletionStage<T> now(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Runnable::run);
  }
}
