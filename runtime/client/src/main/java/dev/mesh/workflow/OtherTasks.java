package dev.mesh.workflow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.steps.Step;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The steps with which a handler signals or cancels any task. The step's idempotency key is the id
 * of its signal, so each try has the same effect.
 */
final class OtherTasks {
  private static final Set<Code> MISSING = Set.of(Code.NOT_FOUND, Code.GONE, Code.CONFLICT);

  private final KindHandler.Run run;

  OtherTasks(Steps steps) {
    if (!(steps instanceof KindHandler.Run it)) {
      throw new UnsupportedOperationException(
          steps.getClass().getName() + " reaches no other tasks");
    }
    this.run = it;
  }

  <T> Step<Boolean> signal(String name, String taskId, Signal<T> signal, T value) {
    return step(
        name,
        MISSING,
        () -> {
          run.door()
              .workflows()
              .task(run.typedKind(), taskId)
              .withHeaders(run.headers())
              .signal(signal, value, run.idempotencyKey());
          return true;
        });
  }

  <T> Step<Boolean> signalOrStart(String name, TypedTask<?> task, Signal<T> signal, T value) {
    if (!task.hasOwnId) {
      throw new PermanentFailure(
          "step '%s' signals or starts a task with a random id, which differs in each run; give that task an id"
              .formatted(name));
    }
    return step(
        name,
        Set.of(),
        () -> {
          run.door()
              .workflows()
              .signalOrStart(task.with(this::withOwnHeaders), signal, value, run.idempotencyKey());
          return true;
        });
  }

  private Task withOwnHeaders(Task given) {
    Task task = given;
    for (Map.Entry<String, String> it : run.headers().entrySet()) {
      task = task.headerIfAbsent(it.getKey(), it.getValue());
    }
    return task;
  }

  Step<Boolean> cancel(String name, String taskId) {
    return step(
        name,
        MISSING,
        () -> hasGotCancel(TaskHandle.join(run.door().blocking().cancelIfOpen(taskId))));
  }

  /**
   * An earlier try may have cancelled the task, and an exact task may then have ended in any way.
   */
  private static boolean hasGotCancel(TaskView task) {
    return !task.status().terminal()
        || task.status() == TaskStatus.CANCELLED
        || (task.status() != TaskStatus.EXPIRED
            && task.output().steps().stream().anyMatch(it -> EntryKind.CANCEL.matches(it.name())));
  }

  /** Returns a step whose result is false after a refusal with one of these codes. */
  private static Step<Boolean> step(String name, Set<Code> missing, BooleanSupplier call) {
    return Step.of(
        name,
        Boolean.class,
        () -> {
          try {
            return call.getAsBoolean();
          } catch (TasksException e) {
            if (missing.contains(e.code())) {
              return false;
            }
            // The conflict of a start ends when the earlier task has cleaned up.
            throw e.isTemporary() || e.code() == Code.CONFLICT
                ? e
                : new PermanentFailure(e.getMessage(), e);
          } catch (IllegalArgumentException e) {
            throw new PermanentFailure(e.getMessage(), e);
          }
        });
  }
}
