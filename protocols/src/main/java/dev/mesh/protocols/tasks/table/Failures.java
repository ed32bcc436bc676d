package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.List;

/**
 * The failed tasks that a ledger will drop, oldest first. A task that blocks its key is spared, and
 * so is a stuck one.
 */
public final class Failures {
  private static final Key DROPPED = Table.COUNTERS.key().plus("failures");

  /**
   * A failed task.
   *
   * @param order see {@link TaskRecord#order}
   * @param at when the task failed, by the steady clock
   */
  public record Failure(String id, int page, long order, long at, int bytes) {}

  private final BufferedRows rows;

  /** No failed task is on an earlier page. A scan begins here, and so skips the deleted rows. */
  private int firstPage;

  private long droppedUpTo;

  public Failures(BufferedRows rows) {
    this.rows = rows;
    this.droppedUpTo = rows.get(DROPPED).map(it -> new BinaryReader(it).i64()).orElse(0L);
  }

  public List<Failure> oldest(int limit) {
    List<Failure> oldest = from(Table.FAILURES.key().plus(firstPage), limit);
    firstPage = oldest.isEmpty() ? firstPage : oldest.get(0).page();
    return oldest;
  }

  /** Returns the tasks that follow one, which need not be here any more. */
  public List<Failure> after(Failure last, int limit) {
    Key start = Table.FAILURES.key().plus(last.page()).endingIn(last.id());
    return from(start, limit + 1).stream().filter(it -> !it.equals(last)).limit(limit).toList();
  }

  private List<Failure> from(Key start, int limit) {
    Key table = Table.FAILURES.key();
    List<Failure> found = new ArrayList<>();
    for (Row row : rows.first(start, table.end(), limit)) {
      BinaryReader in = new BinaryReader(row.value());
      int page = (int) row.key().partsAfter(table).i64();
      found.add(new Failure(row.key().endingAfter(table, 1), page, in.i64(), in.i64(), in.i32()));
    }
    return found;
  }

  /** Returns the ids of the first stuck tasks behind an id, which may be empty. */
  public List<String> stuck(String afterId, int limit) {
    Key table = Table.STUCK.key();
    return rows.first(table.endingIn(afterId).next(), table.end(), limit).stream()
        .map(it -> it.key().endingAfter(table, 0))
        .toList();
  }

  /** Returns when the latest of the dropped tasks failed; 0 if none was dropped. */
  public long droppedUpTo() {
    return droppedUpTo;
  }

  public void add(TaskRow failed) {
    if (failed.record().isStuck()) {
      rows.add(Table.STUCK.key().endingIn(failed.id()), Bytes.EMPTY);
    }
    if (failed.needsOperator()) {
      return;
    }
    BinaryWriter out = new BinaryWriter(24).i64(failed.record().order()).i64(failed.since());
    rows.add(keyOf(failed), out.i32(failed.record().bytes()).done());
    firstPage = Math.min(firstPage, failed.page());
  }

  public void remove(TaskRow failed) {
    if (failed.record().isStuck()) {
      rows.delete(Table.STUCK.key().endingIn(failed.id()));
    } else if (!failed.isHead()) {
      rows.delete(keyOf(failed));
    }
  }

  /** Notes that a task was removed because of its age, or for its space. */
  public void dropped(TaskRow failed) {
    droppedUpTo = Math.max(droppedUpTo, failed.since());
    rows.put(DROPPED, new BinaryWriter(Long.BYTES).i64(droppedUpTo).done());
  }

  private static Key keyOf(TaskRow failed) {
    return Table.FAILURES.key().plus(failed.page()).endingIn(failed.id());
  }
}
