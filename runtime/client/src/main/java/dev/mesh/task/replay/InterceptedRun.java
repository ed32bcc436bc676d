package dev.mesh.task.replay;

import dev.mesh.task.Interceptor;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.usercode.ThreadContext;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A run as interceptors see it. It has no call that touches the history, so an interceptor may come
 * or go while tasks are open.
 */
record InterceptedRun(RunInput task, Supplier<String> shownId, ThreadContext context)
    implements Interceptor.Run {
  @Override
  public String id() {
    return shownId.get();
  }

  @Override
  public String kind() {
    return task.kind();
  }

  @Override
  public int attempt() {
    return task.attempt();
  }

  @Override
  public TaskMetadata metadata() {
    return task.metadata();
  }

  @Override
  public void carry(ThreadLocal<?> variable) {
    context.add(Objects.requireNonNull(variable));
  }

  @Override
  public String toString() {
    return "run %d of task '%s'".formatted(attempt(), id());
  }
}
