package dev.mesh.task.service;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The calls of {@code Mesh.workflows}, and those of a handler on other tasks. */
public record PeerDoor(
    Tasks tasks, Interceptors interceptors, Runnable closing, BooleanSupplier hasEnded)
    implements Door {
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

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
  public CompletionStage<Optional<Bytes>> payloadOf(String id) {
    return tasks.describe(id, Duration.ZERO).thenApply(TaskDetails::payload);
  }

  /** A peer without a majority answers at once, so a loop of waits needs a pause. */
  @Override
  public CompletionStage<TaskView> await(String id, Duration wait) {
    return tasks
        .await(id, wait)
        .thenCompose(task ->
            task.stale() && !task.status().terminal() && !wait.isZero()
                ? CompletableFuture.supplyAsync(() -> task, AFTER_A_PAUSE)
                : CompletableFuture.completedStage(task));
  }

  @Override
  public CompletionStage<Boolean> signal(OutgoingSignal signal) {
    return tasks.send(signal, true).thenApply(it -> !it.isRepeat());
  }

  @Override
  public CompletionStage<?> cancel(String id) {
    return tasks.cancel(id);
  }

  @Override
  public CompletionStage<TaskView> cancelIfOpen(String id) {
    return tasks.cancelIfOpen(id);
  }

  @Override
  public CompletionStage<KeyStatus> key(String name) {
    return tasks.key(name);
  }

  @Override
  public CompletionStage<Optional<Bytes>> request(OutgoingSignal request, Duration wait) {
    return tasks.ask(request, wait);
  }

  @Override
  public CompletionStage<?> signalOrStart(Task task, OutgoingSignal signal) {
    return tasks.sendOrStart(task, signal, true);
  }

  @Override
  public CompletionStage<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    return tasks.stream(id, after, wait);
  }

  @Override
  public CompletionStage<TaskHistory> history(String id, int from) {
    return tasks.history(id, from);
  }

  @Override
  public CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return tasks.planRepair(id, repair);
  }

  @Override
  public CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return tasks.repair(id, repair);
  }

  @Override
  public CompletionStage<TaskPage> search(TaskSearch search) {
    return tasks.search(search);
  }

  @Override
  public void close() {
    closing.run();
  }
}
