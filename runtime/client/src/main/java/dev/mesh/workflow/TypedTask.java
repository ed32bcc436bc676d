package dev.mesh.workflow;

import dev.mesh.task.Task;
import dev.mesh.task.failure.Refusals;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * A task of a {@link Kind}, which knows the type of its result. Immutable: the methods that take a
 * value return a copy.
 */
public final class TypedTask<R> {
  final Kind<?, R> kind;
  private final Task task;

  final boolean hasOwnId;

  /** The warnings about the payload's losses. */
  private final List<String> warnings;

  TypedTask(Kind<?, R> kind, Task task, boolean hasOwnId, List<String> warnings) {
    this.warnings = List.copyOf(warnings);
    this.hasOwnId = hasOwnId;
    this.kind = kind;
    this.task = task;
  }

  /** Sets the id. It is safe to start the same task again: the mesh runs it once. */
  public TypedTask<R> id(String id) {
    return with(it -> it.id(Objects.requireNonNull(id, "the task's id is null")));
  }

  /** Lets the task take its id from one that has ended, see {@link Task#again()}. */
  public TypedTask<R> again() {
    return with(Task::again);
  }

  /** Does the same at most once for a request id, see {@link Task#again(String)}. */
  public TypedTask<R> again(String requestId) {
    return with(it -> it.again(Objects.requireNonNull(requestId, "the request id is null")));
  }

  /** Overrides the kind's retries for this task, but not for its steps. */
  public TypedTask<R> retries(int count) {
    // A task that names no pauses and no retries leaves both to its kind.
    Task.Backoff pauses = task.timing().backoff().orElse(kind.backoff());
    return with(it -> it.retries(count).backoff(pauses.first(), pauses.longest()));
  }

  /** Overrides the kind's pauses for this task, but not for its steps. */
  public TypedTask<R> backoff(Duration first, Duration longest) {
    int count =
        task.retries() > 0 || task.timing().backoff().isPresent() ? task.retries() : kind.retries();
    return with(it -> it.retries(count).backoff(first, longest));
  }

  /** Overrides the kind's time-out. */
  public TypedTask<R> timeout(Duration limit) {
    return with(it -> it.timeout(limit));
  }

  /** Gives the task a key, see {@link Task#key}. */
  public TypedTask<R> key(String name) {
    return with(it -> it.key(Objects.requireNonNull(name, "the task's key is null")));
  }

  /** Names the task's tenant, see {@link Task#tenant(String, int)}. */
  public TypedTask<R> tenant(String name) {
    return with(it -> it.tenant(Objects.requireNonNull(name, "the task's tenant is null")));
  }

  /** Sets a tag, see {@link Task#tag}. */
  public TypedTask<R> tag(String name, String value) {
    return with(it -> it.tag(name, value));
  }

  /** Sets a header, see {@link Task#header}. */
  public TypedTask<R> header(String name, String value) {
    return with(it -> it.header(name, value));
  }

  /** Sets any other field, as in {@code with(it -> it.priority(5).group("night"))}. */
  public TypedTask<R> with(UnaryOperator<Task> change) {
    Task changed = change.apply(task);
    return new TypedTask<>(
        kind, changed, hasOwnId || !ownId(changed).equals(ownId(task)), warnings);
  }

  private static String ownId(Task task) {
    return task.metadata().turns().idWithoutKey(task.id());
  }

  Task asChildOf(Steps parent) {
    if (hasOwnId && !parent.isExact()) {
      throw Refusals.of(
          "a child cannot have the id '%s', because its id is PARENT:NAME; make the parent's kind exact, or leave the id out, and ask steps.childId(name)"
              .formatted(task.id()));
    } else if (parent instanceof KindHandler.Run run) {
      warnings.forEach(run::warn);
      if (hasOwnId) {
        run.keepChildId(task.id());
      }
      if (kind.isJob()) {
        run.noteJobKind(kind.name());
      }
    }
    return task;
  }

  /** Returns the task for the calls that take no types, such as schedules and batches. */
  public Task untyped() {
    return task;
  }
}
