package dev.mesh.task.json;

import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the order of each key in a batch that is submitted in parts. Once a task is refused for the
 * moment, the later tasks of its key are refused too, so that they cannot overtake its repetition.
 * Not thread-safe.
 */
public final class RefusedKeys {

  private final Set<String> keys = new HashSet<>();

  /** Notes a task that was refused, but may be accepted later. */
  public void add(Task task) {
    task.metadata().turns().key().ifPresent(keys::add);
  }

  /** Returns why a task must not be submitted; empty if it may be. */
  public Optional<TasksException> refusal(Task task) {
    String message =
        "task '%s' was not accepted, because an earlier task of its key was not; submit both again, in their order";
    return task.metadata()
        .turns()
        .key()
        .filter(keys::contains)
        .map(any -> new TasksException(TasksException.Code.TOO_MUCH, message.formatted(task.id())));
  }
}
