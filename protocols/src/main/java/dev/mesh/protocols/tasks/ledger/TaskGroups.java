package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The task groups of a ledger. A group exists from its first task until the ledger no longer keeps
 * any of its tasks.
 */
final class TaskGroups {
  private final Map<String, TaskGroup> groups = new HashMap<>();

  /** The names of the groups that differ from the last checkpoint. */
  private final Set<String> changed = new HashSet<>();

  Optional<TaskGroup> get(String name) {
    return Optional.ofNullable(groups.get(name));
  }

  void opened(TaskContent task) {
    update(task, TaskGroup::opened);
  }

  void ended(TaskContent task, Status how, int page) {
    update(task, group -> group.ended(how, page));
  }

  /** Records that a failed task is open again. */
  void reopened(TaskContent task) {
    update(task, TaskGroup::reopened);
  }

  private void update(TaskContent task, UnaryOperator<TaskGroup> change) {
    task.readGroup()
        .ifPresent(
            name -> {
              groups.put(name, change.apply(groups.get(name)));
              changed.add(name);
            });
  }

  /**
   * Drops the groups whose tasks have all ended and are stored on pages before {@code page} (see
   * {@link EndedTasks}).
   */
  void forgetBefore(int page) {
    Set<String> old = new HashSet<>();
    groups.forEach(
        (name, group) -> {
          if (group.open() == 0 && group.lastPage() < page) {
            old.add(name);
          }
        });
    groups.keySet().removeAll(old);
    changed.addAll(old);
  }

  /**
   * Returns the groups that have changed since the last call. The value is empty for a dropped one.
   */
  Map<String, Optional<TaskGroup>> takeChanges() {
    Map<String, Optional<TaskGroup>> changes = new HashMap<>();
    changed.forEach(name -> changes.put(name, get(name)));
    changed.clear();
    return changes;
  }

  void restore(String name, TaskGroup group) {
    groups.put(name, group);
  }
}
