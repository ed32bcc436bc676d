package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.Optional;

/** The keys by which lists find the waiting and the failed tasks that are not in the heap. */
final class ListIndex {
  private ListIndex() {}

  static List<Key> keysOf(TaskRow task) {
    if (task.record().isHeld()) {
      return List.of();
    }
    Optional<String> group = task.spec().group();
    Key byTime = timeKey(Optional.empty(), task);
    return group.isEmpty()
        ? List.of(byTime)
        : List.of(byTime, timeKey(group, task), byId(group, task.table()).endingIn(task.id()));
  }

  private static Key timeKey(Optional<String> group, TaskRow task) {
    Key prefix = byTime(group, task.table(), task.kind());
    return prefix.plus(task.record().submittedAt()).endingIn(task.id());
  }

  /** Returns the beginning of keys that go on with an id. */
  static Key byId(Optional<String> group, Table table) {
    return group.map(name -> Table.BY_GROUP.key().plus(name).plus(table)).orElseGet(table::key);
  }

  /** Returns the beginning of keys that go on with a time of submission and an id. */
  static Key byTime(Optional<String> group, Table table, String kind) {
    return Table.BY_TIME.key().plus(group.orElse("")).plus(table).plus(kind);
  }
}
