package dev.mesh.workflow;

import dev.mesh.task.Task;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.steps.Step;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * The steps with which a handler signals or cancels any task. The step's idempotency key is the id
 * of its signal, so each try has the same effect.
 */
final class OtherTasks {
  private static final Set<Code> MISSING = Set.of(Code.NOT_FOUND, Code.GONE);

  /** These steps outlast an unavailable mesh, even in a kind without retries. */
  private static final int RETRIES = 1_000;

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
        saved -> {
          try {
            run.door()
                .workflows()
                .task(run.typedKind(), taskId)
                .withHeaders(run.headers())
                .signal(signal, value, run.idempotencyKey());
            return true;
          } catch (TasksException e) {
            if (MISSING.contains(e.code()) || (e.code() == Code.CONFLICT && !isOpen(taskId))) {
              return false;
            }
            throw e;
          }
        });
  }

  <T> Step<Boolean> signalOrStart(String name, TypedTask<?> task, Signal<T> signal, T value) {
    if (!task.hasOwnId) {
      throw Refusals.of(
          "step '%s' signals or starts a task with a random id, which differs in each run; give that task an id"
              .formatted(name));
    }
    return step(
        name,
        saved -> {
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

  /** The checkpoint tells a later try that the task was open, and may have ended by this cancel. */
  Step<Boolean> cancel(String name, String taskId) {
    return step(
        name,
        saved -> {
          if (saved.load(Boolean.class).isEmpty()) {
            if (!isOpen(taskId)) {
              return false;
            }
            saved.save(true);
          }
          unlessMissing(run.door().blocking().cancelIfOpen(taskId));
          return true;
        });
  }

  private boolean isOpen(String taskId) {
    return unlessMissing(run.door().blocking().glance(taskId))
        .filter(it -> !it.status().terminal())
        .isPresent();
  }

  private static Optional<TaskView> unlessMissing(CompletionStage<TaskView> call) {
    try {
      return Optional.of(TaskHandle.join(call));
    } catch (TasksException e) {
      if (MISSING.contains(e.code())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Returns a step that fails for good if the mesh refuses its call. */
  private Step<Boolean> step(String name, Step.Resumable<Boolean> call) {
    Step.Resumable<Boolean> work =
        saved -> {
          try {
            return call.run(saved);
          } catch (TasksException e) {
            throw e.isTemporary() ? e : Refusals.of(e.getMessage(), e);
          } catch (IllegalArgumentException e) {
            throw Refusals.of(e.getMessage(), e);
          }
        };
    Task.Backoff pauses = run.typedKind().backoff();
    return Step.resumable(name, Boolean.class, work)
        .withDefaults(RETRIES, pauses.first(), pauses.longest());
  }
}
