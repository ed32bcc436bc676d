package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Reserve;
import dev.mesh.protocols.tasks.ledger.Risk;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.List;

/**
 * The index of the tasks that are a {@link Risk}, so that alerts read no tasks. A task from before
 * level 5 enters it with its next change.
 */
public record Risks(BufferedRows rows, CurrentEntry entry, LedgerBounds bounds) {
  private static final int LONG_PERCENT = 50;

  /** Returns the first tasks whose histories are at least half full. */
  public List<Risk> longHistories() {
    return first(Table.LONG_HISTORIES);
  }

  /** Returns the tasks that have been stopping for the longest time. */
  public List<Risk> stopping() {
    return first(Table.STOPPING);
  }

  private List<Risk> first(Table table) {
    return rows.first(table.key(), Risk.MAX_LISTED).stream()
        .map(it -> new BinaryReader(it.value()))
        .map(in -> new Risk(in.text(), in.text(), in.i64()))
        .toList();
  }

  public void added(TaskRow task) {
    rowsOf(task).forEach(it -> rows.put(it.key(), it.value()));
  }

  public void removed(TaskRow task) {
    rowsOf(task).forEach(it -> rows.delete(it.key()));
  }

  private List<Row> rowsOf(TaskRow row) {
    TaskRecord task = row.record();
    if (!entry.ledgerHas(Behaviour.HISTORY_RESERVE)
        || !task.isOpen()
        || (task.history().entries().isEmpty() && !task.isStopping())) {
      return List.of();
    }
    List<Row> all = new ArrayList<>();
    long percent = Math.min(100, Reserve.usedPercent(task.history(), bounds));
    if (percent >= LONG_PERCENT) {
      all.add(rowOf(Table.LONG_HISTORIES.key(), row, percent - percent % 10));
    }
    if (task.isStopping()) {
      long at = task.stop().orElseThrow().end().at();
      all.add(rowOf(Table.STOPPING.key().plus(at), row, at));
    }
    return all;
  }

  private static Row rowOf(Key prefix, TaskRow task, long value) {
    return new Row(
        prefix.endingIn(task.id()),
        new BinaryWriter(64).text(task.id()).text(task.kind()).i64(value).done());
  }
}
