package dev.mesh.workflow;

import dev.mesh.task.Interceptor;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.usercode.Interceptors;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.sql.DataSource;

/** Implements {@link Workflows} for any {@link Door}. */
record DoorWorkflows(Door door) implements Workflows {
  @Override
  public <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler) {
    if (kind.isJob()) {
      throw new InvalidTaskException(
          "kind '%s' is a job, which has no steps; register its handler with handleJob"
              .formatted(kind));
    }
    door.handle(new KindHandler<>(kind, handler));
  }

  @Override
  public <P, R> void handleJob(Kind<P, R> kind, Job.Handler<P, R> handler) {
    Objects.requireNonNull(handler);
    if (!kind.isJob()) {
      throw new InvalidTaskException(
          "kind '%s' is no job; declare it with Kind.job, or register its handler with handle"
              .formatted(kind));
    }
    Handler<P, byte[]> oneStep =
        (payload, steps) ->
            JobStep.run(
                steps,
                job -> handler.run(payload, job),
                it -> KindHandler.bytesOf(it, kind, steps));
    door.handle(new KindHandler<>(kind, oneStep));
  }

  @Override
  public void intercept(Interceptor interceptor) {
    door.interceptors().add(interceptor);
  }

  @Override
  public <R> TaskHandle<R> start(TypedTask<R> given) {
    TypedTask<R> task = named(given);
    intercepted(task, it -> TaskHandle.join(RepeatedSubmission.enqueue(door.blocking(), it)));
    return task(task.kind, task.untyped().id());
  }

  private <R> TypedTask<R> named(TypedTask<R> task) {
    if (!task.hasOwnId && task.untyped().metadata().startAgain().isPresent()) {
      throw new InvalidTaskException(
          "a task of kind '%s' has 'again', but no id to start again; give it one"
              .formatted(task.kind));
    }
    return task.with(door::named);
  }

  private <R, T> T intercepted(TypedTask<R> task, Function<TypedTask<R>, T> submit) {
    return door.interceptors().start(task.untyped(), it -> submit.apply(task.with(any -> it)));
  }

  @Override
  public <R> CompletionStage<TaskHandle<R>> startAsync(TypedTask<R> given) {
    TypedTask<R> task = named(given);
    TransactionWarning.check(task.kind.name());
    return door.interceptors()
        .startAsync(task.untyped(), it -> RepeatedSubmission.enqueue(door, task.with(any -> it)))
        .thenApply(stored -> task(task.kind, task.untyped().id()));
  }

  @Override
  public <R> TaskHandle<R> task(Kind<?, R> kind, String id) {
    return new TaskHandle<>(
        door, kind, Task.checkId(Objects.requireNonNull(id, "the task's id is null")));
  }

  @Override
  public <R, T> TaskHandle<R> signalOrStart(
      TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    return task(task.kind, sendOrStart(task, signal, value, signalId).taskId());
  }

  @Override
  public <R, T> CompletionStage<TaskHandle<R>> signalOrStartAsync(
      TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    return sendOrStartAsync(task, signal, value, signalId)
        .thenApply(sent -> task(task.kind, sent.taskId()));
  }

  /** The wait repeats the signal as a plain request, which cannot start a second task. */
  @Override
  public <Q, A> A requestOrStart(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId) {
    OutgoingSignal sent = sendOrStart(task, request.signal(), value, requestId);
    return TaskHandle.join(
        task(task.kind, sent.taskId()).awaitReply(door.blocking(), request, sent));
  }

  @Override
  public <Q, A> A requestOrStart(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId, Duration timeout)
      throws TimeoutException {
    Duration wait = TaskHandle.bounded(timeout);
    OutgoingSignal sent = sendOrStart(task, request.signal(), value, requestId);
    return task(task.kind, sent.taskId())
        .timelyReply(
            request, requestId, timeout, TaskHandle.join(door.blocking().request(sent, wait)));
  }

  @Override
  public <Q, A> CompletionStage<A> requestOrStartAsync(
      TypedTask<?> task, Request<Q, A> request, Q value, String requestId) {
    return sendOrStartAsync(task, request.signal(), value, requestId)
        .thenCompose(sent -> task(task.kind, sent.taskId()).awaitReply(door, request, sent));
  }

  /** Signals or starts a task inside the interceptors, and returns the signal as it was sent. */
  private <T> OutgoingSignal sendOrStart(
      TypedTask<?> task, Signal<T> signal, T value, String signalId) {
    Task named = door.named(task.untyped());
    OutgoingSignal given = task(task.kind, named.id()).outgoing(signal, value, signalId);
    Interceptors all = door.interceptors();
    return all.start(
        named,
        it ->
            all.startingSignal(
                it, given, sent -> TaskHandle.join(deliver(door.blocking(), it, sent))));
  }

  private <T> CompletionStage<OutgoingSignal> sendOrStartAsync(
      TypedTask<?> task, Signal<T> signal, T value, String signalId) {
    Interceptors all = door.interceptors();
    return all.startAsync(
        door.named(task.untyped()),
        it ->
            all.startingSignal(
                it,
                task(task.kind, it.id()).outgoing(signal, value, signalId),
                sent -> deliver(door, it, sent)));
  }

  private static CompletionStage<OutgoingSignal> deliver(
      Door through, Task task, OutgoingSignal signal) {
    TransactionWarning.check(task.kind());
    return through.signalOrStart(task, signal).thenApply(stored -> signal);
  }

  @Override
  public TaskPage search(TaskSearch search) {
    return TaskHandle.join(door.blocking().search(search));
  }

  @Override
  public CompletionStage<TaskPage> searchAsync(TaskSearch search) {
    return door.search(search);
  }

  @Override
  public KeyStatus key(String name) {
    return TaskHandle.join(door.blocking().key(Task.checkKey(name)));
  }

  @Override
  public CompletionStage<KeyStatus> keyAsync(String name) {
    return door.key(Task.checkKey(name));
  }

  @Override
  public TaskOutbox outbox(DataSource database) throws SQLException {
    return new TaskOutbox(OutboxTable.open(database), door.forOtherThread());
  }

  @Override
  public void close() {
    door.close();
  }
}
