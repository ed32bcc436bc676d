package dev.mesh.workflow;

import dev.mesh.task.Interceptor;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;

/**
 * Handles and starts typed tasks: at a peer, outside the mesh, or in a test.
 *
 * <pre>{@code
 * Kind<String, String> greet = Kind.workflow("greet", String.class, String.class);
 * try (Workflows workflows = mesh.workflows()) {
 *   workflows.handle(greet, (name, steps) -> "hello " + name);
 *   System.out.println(workflows.start(greet.task("Ada")).result());
 * }
 * }</pre>
 *
 * <p>Calls block, and throw {@link dev.mesh.task.TasksException} itself. Most have a form with a
 * stage, whose name ends with {@code Async}. Thread-safe.
 */
public interface Workflows extends AutoCloseable {
  /** Runs the tasks of a kind here from now on. Replaces an earlier handler of that name. */
  <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler);

  /** Works like {@link #handle} for a kind of {@link Kind#job}, whose handler has no steps. */
  default <P, R> void handleJob(Kind<P, R> kind, Job.Handler<P, R> handler) {
    throw unsupported("handleJob");
  }

  /**
   * Adds an interceptor to the peer, client or test kit behind these workflows, inside the earlier
   * ones. Call this before {@link #handle}, so that no run misses it.
   */
  default void intercept(Interceptor interceptor) {
    throw unsupported("intercept");
  }

  /**
   * Submits a task, and returns when a majority has stored it. If the mesh has the same task
   * already, this returns its handle; another task with that id is a {@code CONFLICT}.
   */
  <R> TaskHandle<R> start(TypedTask<R> task);

  <R> CompletionStage<TaskHandle<R>> startAsync(TypedTask<R> task);

  /** Sends a signal, and first starts the task unless one of its kind is open under its id. */
  default <R, T> TaskHandle<R> signalOrStart(TypedTask<R> task, Signal<T> signal, T value) {
    return signalOrStart(task, signal, value, UUID.randomUUID().toString());
  }

  /** Signals or starts a task once for each {@code signalId}, so that it is safe to call again. */
  default <R, T> TaskHandle<R> signalOrStart(
      TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    throw unsupported("signalOrStart");
  }

  default <R, T> CompletionStage<TaskHandle<R>> signalOrStartAsync(
      TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    throw unsupported("signalOrStartAsync");
  }

  /**
   * Works like {@link #signalOrStart}, and then waits for the reply like {@link
   * TaskHandle#request}.
   */
  default <Q, A> A requestOrStart(TypedTask<?> task, Request<Q, A> request, Q value) {
    return requestOrStart(task, request, value, UUID.randomUUID().toString());
  }

  /** Sends the request once for each {@code requestId}. A repeated call gets the same reply. */
  default <Q, A> A requestOrStart(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId) {
    throw unsupported("requestOrStart");
  }

  /** Waits for the reply for at most {@code timeout}. The request stays queued after that. */
  default <Q, A> A requestOrStart(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId, Duration timeout)
      throws TimeoutException {
    throw unsupported("requestOrStart");
  }

  default <Q, A> CompletionStage<A> requestOrStartAsync(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId) {
    throw unsupported("requestOrStartAsync");
  }

  /** Returns a page of tasks, as in {@code search(TaskSearch.all().tag("customer", "ada"))}. */
  default TaskPage search(TaskSearch search) {
    throw unsupported("search");
  }

  default CompletionStage<TaskPage> searchAsync(TaskSearch search) {
    throw unsupported("searchAsync");
  }

  /** Returns the handle of a task that anybody has started. This asks the mesh nothing. */
  <R> TaskHandle<R> task(Kind<?, R> kind, String id);

  /** Returns the state, the head and the queue of a key, without waiting for the key's tasks. */
  default KeyStatus key(String name) {
    throw unsupported("key");
  }

  default CompletionStage<KeyStatus> keyAsync(String name) {
    throw unsupported("keyAsync");
  }

  /**
   * Opens the outbox in a database, and begins to submit its rows. Creates its table if that is
   * missing. Close the outbox before these workflows.
   */
  default TaskOutbox outbox(DataSource database) throws SQLException {
    throw unsupported("outbox");
  }

  /**
   * Lets the running handlers finish, and stops what runs them: the peer of {@code Mesh.start}, or
   * the worker outside the mesh. A peer in a borrowed actor system goes on.
   */
  @Override
  void close();

  private UnsupportedOperationException unsupported(String method) {
    return new UnsupportedOperationException(
        getClass().getName() + " does not implement " + method);
  }
}
