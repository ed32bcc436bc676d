package dev.mesh.multijvm.outbox;

import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.lang.reflect.InvocationHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Puts faults between an outbox and the mesh. */
final class Doors {
  private Doors() {}

  /** Returns workflows that can only open an outbox, whose submissions go to {@code enqueue}. */
  static Workflows answering(Function<Task, CompletionStage<?>> enqueue) {
    return Database.proxy(
            Door.class,
            (self, method, arguments) ->
                method.isDefault()
                    ? InvocationHandler.invokeDefault(self, method, arguments)
                    : arguments == null ? new Interceptors() : enqueue.apply((Task) arguments[0]))
        .workflows();
  }

  static CompletionStage<?> submit(Workflows workflows, Task task) {
    return workflows.startAsync(
        Kind.of(task.kind(), String.class, Integer.class).task("").with(any -> task));
  }

  static <T> CompletionStage<T> refusal(TasksException.Code code) {
    return CompletableFuture.failedStage(new TasksException(code, "the test has caused " + code));
  }
}
