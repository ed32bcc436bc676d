package dev.mesh.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.usercode.Interceptors;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** The untyped calls on which {@link Workflows} stands. They fail with {@link TasksException}. */
@API(status = API.Status.INTERNAL)
public interface Door {
  void handle(KindHandler<?, ?> handler);

  /**
   * Returns the interceptors of the peer, client or kit. No start or signal of a door passes them.
   */
  Interceptors interceptors();

  /** Returns the id that the mesh gives to a new task. A team's token may add the team. */
  default String idOfNew(String id) {
    return id;
  }

  /** Returns a new task with the id that the mesh gives to it. */
  default Task named(Task task) {
    String id = idOfNew(task.id());
    return id.equals(task.id()) ? task : task.id(id);
  }

  CompletionStage<?> enqueue(Task task);

  /** Submits a task like {@link #enqueue}, but fails at once if the mesh has no room for it. */
  default CompletionStage<?> offer(Task task) {
    return enqueue(task);
  }

  /** Returns the payload of a task; empty if the mesh has dropped it. */
  CompletionStage<Optional<Bytes>> payloadOf(String id);

  /** Returns a task when it has ended, or when the wait is over. */
  CompletionStage<TaskView> await(String id, Duration wait);

  /** Returns a task as it is now. The test kit runs nothing for this call. */
  default CompletionStage<TaskView> glance(String id) {
    return await(id, Duration.ZERO);
  }

  /** Returns a task when it has ended. */
  default CompletionStage<TaskView> awaitEnd(String id) {
    return repeat(() -> await(id, longestWait()), it -> it.status().terminal());
  }

  /** Sends a request, and returns its reply however long that takes. */
  default CompletionStage<Bytes> awaitReply(OutgoingSignal request) {
    return repeat(() -> request(request, longestWait()), Optional::isPresent)
        .thenApply(Optional::orElseThrow);
  }

  /**
   * Returns the next events of a stream, or its end. The page may still be empty after a long wait.
   */
  default CompletionStage<Tasks.StreamPage> awaitStream(String id, long after) {
    return stream(id, after, longestWait());
  }

  private static <T> CompletionStage<T> repeat(
      Supplier<CompletionStage<T>> wait, Predicate<T> isOver) {
    CompletableFuture<T> turn;
    do { // a blocking wait has ended already, and must not grow the stack
      turn = wait.get().toCompletableFuture();
    } while (turn.isDone() && !turn.isCompletedExceptionally() && !isOver.test(turn.join()));
    return turn.thenCompose(
        it -> isOver.test(it) ? CompletableFuture.completedStage(it) : repeat(wait, isOver));
  }

  /** Returns how long one of the waits of {@link #awaitEnd} takes. */
  default Duration longestWait() {
    return Duration.ofDays(1);
  }

  /** Sends a signal with an id, and returns false if it was a repeat. */
  CompletionStage<Boolean> signal(OutgoingSignal signal);

  CompletionStage<?> cancel(String id);

  CompletionStage<TaskView> cancelIfOpen(String id);

  CompletionStage<KeyStatus> key(String name);

  default CompletionStage<Optional<Bytes>> request(OutgoingSignal request, Duration wait) {
    return unsupported("request");
  }

  default CompletionStage<?> signalOrStart(Task task, OutgoingSignal signal) {
    return unsupported("signalOrStart");
  }

  default CompletionStage<Tasks.StreamPage> stream(String id, long after, Duration wait) {
    return unsupported("stream");
  }

  default CompletionStage<TaskHistory> history(String id, int from) {
    return unsupported("history");
  }

  default CompletionStage<TaskRepair.Plan> planRepair(String id, TaskRepair repair) {
    return unsupported("planRepair");
  }

  default CompletionStage<TaskRepair.Plan> repair(String id, TaskRepair repair) {
    return unsupported("repair");
  }

  default CompletionStage<TaskPage> search(TaskSearch search) {
    return unsupported("search");
  }

  private <T> CompletionStage<T> unsupported(String method) {
    return CompletableFuture.failedStage(new UnsupportedOperationException(method));
  }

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
