package dev.mesh.workflow;

import dev.mesh.task.Interceptor;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.json.TransactionWarning;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import javax.sql.DataSource;

/** Implements {@link Workflows} for any {@link Door}. */
record DoorWorkflows(Door door) implements Workflows {
  @Override
  public <P, R> void handle(Kind<P, R> kind, Handler<P, R> handler) {
    door.handle(new KindHandler<>(kind, handler));
  }

  @Override
  public void intercept(Interceptor interceptor) {
    door.interceptors().add(interceptor);
  }

  @Override
  public <R> TaskHandle<R> start(TypedTask<R> given) {
    TypedTask<R> task = given.with(door::named);
    intercepted(task, it -> TaskHandle.join(RepeatedSubmission.enqueue(door.blocking(), it)));
    return task(task.kind, task.untyped().id());
  }

  private <R, T> T intercepted(TypedTask<R> task, Function<TypedTask<R>, T> submit) {
    return door.interceptors().start(task.untyped(), it -> submit.apply(task.with(any -> it)));
  }

  @Override
  public <R> CompletionStage<TaskHandle<R>> startAsync(TypedTask<R> given) {
    TypedTask<R> task = given.with(door::named);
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
    return intercepted(
        task.with(door::named),
        it -> TaskHandle.join(signalOrStart(door.blocking(), it, signal, value, signalId)));
  }

  @Override
  public <R, T> CompletionStage<TaskHandle<R>> signalOrStartAsync(
      TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    return door.interceptors()
        .startAsync(
            door.named(task.untyped()),
            it -> signalOrStart(door, task.with(any -> it), signal, value, signalId));
  }

  private <R, T> CompletionStage<TaskHandle<R>> signalOrStart(
      Door through, TypedTask<R> task, Signal<T> signal, T value, String signalId) {
    TransactionWarning.check(task.kind.name());
    return through
        .signalOrStart(
            task.untyped(),
            signal.name(),
            TaskHandle.checked(signalId),
            signal.write(value, task.kind))
        .thenApply(stored -> task(task.kind, task.untyped().id()));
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
