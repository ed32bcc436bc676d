package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The keys by which lists find the tasks that are neither in the heap nor on a page. */
public final class ListIndex {
  private ListIndex() {}

  static List<Key> keysOf(TaskRow task) {
    return task.record().isHeld() ? List.of() : keysIn(task.table(), task);
  }

  /**
   * Returns the keys of an archived task. Its own row is in no order of one end, so it gets one by
   * id as well.
   */
  public static List<Key> keysOfArchived(TaskRow task) {
    Table table = tableOf(task.record().end().orElseThrow().status());
    List<Key> keys = new ArrayList<>(keysIn(table, task));
    keys.add(table.key().endingIn(task.id()));
    return keys;
  }

  public static Table tableOf(Status end) {
    return Table.valueOf(end.name());
  }

  private static List<Key> keysIn(Table table, TaskRow task) {
    Optional<String> group = task.spec().group();
    Key byTime = timeKey(Optional.empty(), table, task);
    return group.isEmpty()
        ? List.of(byTime)
        : List.of(byTime, timeKey(group, table, task), byId(group, table).endingIn(task.id()));
  }

  private static Key timeKey(Optional<String> group, Table table, TaskRow task) {
    Key prefix = byTime(group, table, task.kind());
    return prefix.plus(task.record().submittedAt()).endingIn(task.id());
  }

  /** Returns the beginning of keys that go on with an id. */
  public static Key byId(Optional<String> group, Table table) {
    return group.map(name -> Table.BY_GROUP.key().plus(name).plus(table)).orElseGet(table::key);
  }

  /** Returns the beginning of keys that go on with a time of submission and an id. */
  public static Key byTime(Optional<String> group, Table table, String kind) {
    return Table.BY_TIME.key().plus(group.orElse("")).plus(table).plus(kind);
  }
}
