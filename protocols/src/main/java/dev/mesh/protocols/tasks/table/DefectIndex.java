package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Defects;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The tasks that wait for a fix, by kind. Between its tries, such a task is <i>parked</i>: it gets
 * a worker when the leader says so, or at the latest {@link #PARKED_MILLIS} after its try was due.
 */
public final class DefectIndex {
  public static final long PARKED_MILLIS = 86_400_000;

  private final BufferedRows rows;
  private final SortedMap<String, Long> counts = new TreeMap<>();

  public DefectIndex(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(
        Table.DEFECT_COUNTS.key(),
        (key, value) -> {
          BinaryReader in = new BinaryReader(value);
          counts.put(in.text(), in.i64());
        });
  }

  /** Returns whether a task waits for a fix, also during a try. This needs the history. */
  public static boolean has(TaskRecord task) {
    return task.isOpen() && Defects.since(task.history()).isPresent() && canWait(task);
  }

  /** Returns false for a clean-up that is not exact, which uses its retries in spite of a mark. */
  public static boolean canWait(TaskRecord task) {
    return !task.isCleanup() || task.history().isExact();
  }

  /** Returns whether a stored task is parked. This needs no history. */
  public boolean isParked(TaskRow task) {
    return counts.containsKey(task.kind())
        && pauses(task.record())
        && rows.get(keyOf(task)).isPresent();
  }

  private static boolean pauses(TaskRecord task) {
    return !task.isHeld() && task.tries().notBefore() != 0;
  }

  /** Returns the number of tasks for each kind that has any. */
  public SortedMap<String, Long> counts() {
    return Collections.unmodifiableSortedMap(counts);
  }

  /** Returns the parked tasks whose tries have been due for the longest time. */
  public List<String> due(String kind, long now, int limit) {
    return rows.first(keyOf(kind), keyOf(kind).plus(now + PARKED_MILLIS + 1), limit).stream()
        .map(it -> it.value().asUtf8())
        .toList();
  }

  /** Returns one task of a kind that has any. */
  public String first(String kind) {
    return rows.first(keyOf(kind), 1).get(0).value().asUtf8();
  }

  public void added(TaskRow task) {
    if (has(task.record())) {
      rows.put(keyOf(task), Bytes.utf8(task.id()));
      count(task.kind(), 1);
    }
  }

  public void removed(TaskRow task) {
    if (has(task.record())) {
      rows.delete(keyOf(task));
      count(task.kind(), -1);
    }
  }

  private void count(String kind, long more) {
    long count = counts.merge(kind, more, Long::sum);
    Key key = Table.DEFECT_COUNTS.key().plus(kind);
    if (count == 0) {
      counts.remove(kind);
      rows.delete(key);
    } else {
      rows.put(key, new BinaryWriter(64).text(kind).i64(count).done());
    }
  }

  private static Key keyOf(String kind) {
    return Table.DEFECTS.key().plus(kind);
  }

  private static Key keyOf(TaskRow task) {
    long time = pauses(task.record()) ? task.record().tries().notBefore() : Long.MAX_VALUE;
    return keyOf(task.kind()).plus(time).endingIn(task.id());
  }
}
