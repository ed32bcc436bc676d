package dev.mesh.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apiguardian.api.API;

/**
 * A started task. A handle holds nothing but the id, so any program can get one from {@link
 * Workflows#task}. Calls fail with {@link TasksException}; a task goes on if a wait for it fails.
 * Thread-safe.
 */
public final class TaskHandle<R> {
  private static final Duration LONGEST_TIMEOUT = Duration.ofDays(100 * 365);

  private final Door door;
  private final Kind<?, R> kind;
  private final String id;
  private final Map<String, String> headers;

  TaskHandle(Door door, Kind<?, R> kind, String id) {
    this(door, kind, id, Map.of());
  }

  private TaskHandle(Door door, Kind<?, R> kind, String id, Map<String, String> headers) {
    this.door = door;
    this.kind = kind;
    this.id = id;
    this.headers = headers;
  }

  public String id() {
    return id;
  }

  /**
   * Waits for the result. That of a clean-up which has ended with the cancel is null.
   *
   * @throws TasksException with {@code NOT_COMPLETED} if the task fails, expires or is cancelled
   */
  public R result() {
    return resultOf(join(door.blocking().awaitEnd(id)));
  }

  /** Waits like {@link #result()}, for at most {@code timeout}. */
  public R result(Duration timeout) throws TimeoutException {

    TaskView task = join(door.blocking().await(id, bounded(timeout)));
    if (!task.status().terminal()) {
      throw new TimeoutException(
          "task '%s' is still %s after %s%s%s; wait again, or cancel it"
              .formatted(
                  id,
                  task.status().text(),
                  timeout,
                  task.why().map(" (%s)"::formatted).orElse(""),
                  task.error().map(" (its last failure: %s)"::formatted).orElse("")));
    }
    return resultOf(task);
  }

  static Duration bounded(Duration wait) {
    return wait.isNegative() ? Duration.ZERO : Collections.min(List.of(wait, LONGEST_TIMEOUT));
  }

  public CompletionStage<R> resultAsync() {
    return door.awaitEnd(id).thenApply(this::resultOf);
  }

  private R resultOf(TaskView task) {
    if (task.status() != TaskStatus.COMPLETED) {
      throw TasksException.notCompleted(
          task,
          "task '%s' has ended as %s%s"
              .formatted(id, task.status().text(), task.error().map(": "::concat).orElse("")));
    }
    Bytes result = task.result().orElseThrow();
    boolean isCleanup = id.endsWith(":cleanup") && result.isEmpty();
    return isCleanup ? null : read("result", result, kind.resultType.getType());
  }

  @SuppressWarnings("TypeParameterUnusedInFormals")
  private <T> T read(String what, Bytes value, Type type) {
    try {
      return Values.read(value.toArray(), type);
    } catch (IllegalArgumentException e) {
      throw new TasksException(
          Code.INVALID,
          "the %s of task '%s' has another type: %s".formatted(what, id, e.getMessage()));
    }
  }

  /** Returns a handle of the same task whose signals and requests carry these headers. */
  public TaskHandle<R> withHeaders(Map<String, String> ofSignals) {
    return new TaskHandle<>(door, kind, id, TaskMetadata.NONE.withHeaders(ofSignals).headers());
  }

  /** Sends a signal. The handler gets the signals of one name in their order. */
  public <T> void signal(Signal<T> signal, T value) {
    signal(signal, value, UUID.randomUUID().toString());
  }

  /**
   * Sends a signal once for each {@code signalId}, so that it is safe to send it again.
   *
   * @param signalId 1 to 100 characters of {@code [A-Za-z0-9._-]}
   */
  public <T> void signal(Signal<T> signal, T value, String signalId) {
    send(signal, value, signalId);
  }

  /**
   * Sends a signal like {@link #signal}, and returns false if the task had this {@code signalId}
   * already. Below feature level 4, it always returns true.
   */
  public <T> boolean send(Signal<T> signal, T value, String signalId) {
    return door.interceptors()
        .signal(outgoing(signal, value, signalId), it -> join(door.blocking().signal(it)));
  }

  <T> OutgoingSignal outgoing(Signal<T> signal, T value, String signalId) {
    checked(signalId);
    return OutgoingSignal.of(id, signal.name(), Bytes.wrap(signal.write(value, kind)))
        .id(signalId)
        .headers(headers);
  }

  public <T> CompletionStage<Void> signalAsync(Signal<T> signal, T value) {
    return signalAsync(signal, value, UUID.randomUUID().toString());
  }

  public <T> CompletionStage<Void> signalAsync(Signal<T> signal, T value, String signalId) {
    return door.interceptors()
        .signalAsync(outgoing(signal, value, signalId), door::signal)
        .thenRun(() -> {});
  }

  /** Returns the bytes that {@link #signal} sends for a value. */
  @API(status = API.Status.INTERNAL)
  public <T> byte[] bytesOf(Signal<T> signal, T value) {
    return signal.write(value, kind);
  }

  /**
   * Sends a request, and waits for the handler's reply.
   *
   * @throws TasksException.Rejected if the handler refuses the request, or cannot read it
   * @throws TasksException.NoReply if the task ends first
   * @throws TasksException.NoReplyYet if the task fails first; its message has the id to repeat
   */
  public <Q, A> A request(Request<Q, A> request, Q value) {
    return request(request, value, UUID.randomUUID().toString());
  }

  /** Sends a request once for each {@code requestId}. A repeated call gets the same reply. */
  public <Q, A> A request(Request<Q, A> request, Q value, String requestId) {
    return door.interceptors()
        .signal(
            outgoing(request.signal(), value, requestId),
            it -> join(awaitReply(door.blocking(), request, it)));
  }

  /** Waits for the reply for at most {@code timeout}. The request stays queued after that. */
  public <Q, A> A request(Request<Q, A> request, Q value, String requestId, Duration timeout)
      throws TimeoutException {
    Optional<Bytes> reply =
        door.interceptors()
            .signal(
                outgoing(request.signal(), value, requestId),
                it -> join(door.blocking().request(it, bounded(timeout))));
    return timelyReply(request, requestId, timeout, reply);
  }

  <A> A timelyReply(
      Request<?, A> request, String requestId, Duration timeout, Optional<Bytes> reply)
      throws TimeoutException {
    if (reply.isEmpty()) {
      throw new TimeoutException(
          "task '%s' has not replied to '%s' within %s; ask again with the id '%s'"
              .formatted(id, request, timeout, requestId));
    }
    return read("reply", reply.get(), request.replyType().getType());
  }

  public <Q, A> CompletionStage<A> requestAsync(Request<Q, A> request, Q value, String requestId) {
    return door.interceptors()
        .signalAsync(
            outgoing(request.signal(), value, requestId), it -> awaitReply(door, request, it));
  }

  <A> CompletionStage<A> awaitReply(Door through, Request<?, A> request, OutgoingSignal signal) {
    return through
        .awaitReply(signal)
        .thenApply(reply -> read("reply", reply, request.replyType().getType()));
  }

  /** Returns a reader of what the handler emits, from the first chunk on. */
  public TaskStream stream() {
    return stream(0);
  }

  /** Returns a reader that goes on after the {@link TaskStream#position} of an earlier one. */
  public TaskStream stream(long after) {
    checkPosition(after);
    return new TaskStream(door, id, after);
  }

  /** Returns a page of the history, from a position on; 0 is its beginning. */
  public TaskHistory history(int from) {
    checkPosition(from);
    return join(door.blocking().history(id, from));
  }

  private static void checkPosition(long position) {
    if (position < 0) {
      throw new InvalidTaskException(
          "the position %d is negative; use 0 for the beginning".formatted(position));
    }
  }

  /** Returns what a repair would do, and changes nothing. */
  public TaskRepair.Plan planRepair(TaskRepair repair) {
    return join(door.blocking().planRepair(id, repair));
  }

  /** Repairs the task, and returns what was done. */
  public TaskRepair.Plan repair(TaskRepair repair) {
    return join(door.blocking().repair(id, repair));
  }

  private static String checked(String signalId) {
    return Task.checkSignalId(Objects.requireNonNull(signalId, "the signal's id is null"));
  }

  /**
   * Cancels the task and its children. A handler with steps then cleans up as {@code ID:cleanup}. A
   * task of an exact kind instead stays open until its work has stopped and is undone.
   */
  public void cancel() {
    join(door.blocking().cancel(id));
  }

  public CompletionStage<Void> cancelAsync() {
    return door.cancel(id).thenRun(() -> {});
  }

  /** Carries out {@link TaskRepair#terminate}, and returns the calls whose undos are skipped. */
  public List<String> terminate() {
    return repair(TaskRepair.terminate()).skips();
  }

  /** Cancels the task unless it has ended. A failed workflow can then still be retried. */
  public void cancelIfOpen() {
    join(door.blocking().cancelIfOpen(id));
  }

  public CompletionStage<Void> cancelIfOpenAsync() {
    return door.cancelIfOpen(id).thenRun(() -> {});
  }

  /** Returns what the handler has published last; empty if it has published nothing. */
  public <T> Optional<T> state(Class<T> type) {
    return stateOf(view(), type);
  }

  public <T> CompletionStage<Optional<T>> stateAsync(Class<T> type) {
    return viewAsync().thenApply(task -> stateOf(task, type));
  }

  private <T> Optional<T> stateOf(TaskView task, Class<T> type) {
    return task.state().map(json -> read("state", json, type));
  }

  /** Returns the task as it is now: its status, why it waits, and its steps. */
  public TaskView view() {
    return join(door.blocking().await(id, Duration.ZERO));
  }

  public CompletionStage<TaskView> viewAsync() {
    return door.await(id, Duration.ZERO);
  }

  @Override
  public String toString() {
    return id;
  }

  /** Waits for a stage, and throws its failure itself. */
  @SuppressWarnings("UnusedException") // the wrapper says nothing
  static <T> T join(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TasksException(
          Code.UNAVAILABLE, "the thread was interrupted; the call may still take effect", false);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException known
          ? known
          : new IllegalStateException(e.getCause());
    }
  }
}
