package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.table.TaskRow.Owner;
import dev.mesh.protocols.tasks.table.TaskRow.Permit;
import dev.mesh.protocols.tasks.table.TaskRow.Ties;
import dev.mesh.protocols.tasks.table.TaskRow.Undo;
import dev.mesh.protocols.tasks.table.TaskRow.Unfit;
import dev.mesh.protocols.tasks.table.TaskRow.Waits;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The binary form of a {@link TaskRow}. A large payload and large steps are a second row, so that
 * lists need not read them; see {@link DataRows}. The last two parts of the first row are optional:
 * the size of the second row, which only guides the leader, and the fields of later levels.
 */
final class TaskRowCodec {
  private static final int MAX_INLINE_BYTES = 1024;

  /** Stands for the size of a second row that release 0.3 has written. */
  private static final int UNKNOWN_BYTES = 64 * 1024;

  // The bits of a row's marks.
  private static final int SHELVED = 1;
  private static final int WOKEN = 2;
  private static final int UNDO_SHIFT = 2;

  /** The values of the two bits at {@link #UNDO_SHIFT}. */
  private static final List<Undo> UNDOS =
      List.of(Undo.NONE, Undo.OF_CHILD, Undo.OF_JOB, Undo.OF_SPARED_JOB);

  private TaskRowCodec() {}

  static boolean hasDataRow(TaskRecord task) {
    return task.content().payload().length() + task.history().bytes() > MAX_INLINE_BYTES;
  }

  static Bytes toBytes(TaskRow row) {
    TaskRecord task = row.record();
    boolean hasDataRow = hasDataRow(task);
    History history = task.history();
    TaskRecord head =
        hasDataRow
            ? task.withData(Bytes.EMPTY, new History(List.of(), history.awaits(), history.until()))
            : task;
    BinaryWriter out = new BinaryWriter(head.bytes()).bytes(head::writeTo);
    out.i64(row.since()).i32(row.page());
    out.texts(row.waits().tasks()).optionalText(row.waits().failed()).i64(row.waits().overAt());
    Unfit unfit = row.waits().unfit();
    out.optional(
        Optional.of(unfit).filter(it -> !it.equals(Unfit.NONE)),
        (it, to) -> to.texts(it.workers()).i64(it.until()).i32(it.rounds()));
    out.flag(row.isWatched()).flag(row.ties().isContinued());
    out.optional(
        row.ties().owner(),
        (it, to) -> to.text(it.parent()).text(it.step()).flag(it.hasCancelled()));
    out.i64(row.permit().ticket()).flag(row.permit().isHeld()).i64(row.permit().at());
    out.flag(hasDataRow).flag(history.unfinishedWait().isPresent());
    if (hasDataRow) {
      out.i32(row.bytes() - head.bytes());
    }
    boolean hasSeat = !row.spec().queueing().isEmpty() || row.seat().isUnwanted();
    int marks =
        (row.permit().isShelved() ? SHELVED : 0)
            | (row.waits().isWoken() ? WOKEN : 0)
            | (UNDOS.indexOf(row.ties().undo()) << UNDO_SHIFT);
    if (row.requeuedAt() != 0 || marks != 0 || hasSeat) {
      out.i64(row.requeuedAt()).u8(marks);
    }
    if (hasSeat) {
      row.seat().writeTo(out);
    }
    return out.done();
  }

  /**
   * Reads a task.
   *
   * @param data reads the second row; if it returns nothing, the task lacks payload and steps
   */
  static TaskRow fromBytes(Bytes bytes, Supplier<Optional<DataRows.Data>> data) {
    BinaryReader in = new BinaryReader(bytes);
    TaskRecord head = TaskRecord.fromBytes(in.bytes());
    long since = in.i64();
    int page = in.i32();
    TaskRow row = TaskRow.of(head, since).moved(head, since, page);
    row =
        row.with(
            new Waits(List.copyOf(in.texts()), in.optionalText(), in.i64(), readUnfit(in), false));
    row =
        row.with(
            new Ties(
                in.flag(),
                in.flag(),
                in.optional(it -> new Owner(it.text(), it.text(), it.flag())),
                Undo.NONE));
    Permit permit = new Permit(in.i64(), in.flag(), in.i64(), false);
    boolean hasDataRow = in.flag();
    boolean stillWaits = in.flag();
    int dataBytes = hasDataRow && in.hasMore() ? in.i32() : UNKNOWN_BYTES;
    row = in.hasMore() ? row.requeued(in.i64()) : row;
    int marks = in.hasMore() ? in.u8() : 0;
    row =
        row.with(new Permit(permit.ticket(), permit.isHeld(), permit.at(), (marks & SHELVED) != 0))
            .with(row.waits().woken((marks & WOKEN) != 0));
    row = row.with(UNDOS.get((marks >> UNDO_SHIFT) & 3));
    row = in.hasMore() ? row.with(Seat.readFrom(in)) : row;
    if (!hasDataRow) {
      return row;
    }
    Optional<DataRows.Data> second = data.get();
    return row.with(withData(head, stillWaits, second)).without(second.isEmpty() ? dataBytes : 0);
  }

  private static Unfit readUnfit(BinaryReader in) {
    return in.optional(it -> new Unfit(List.copyOf(it.texts()), it.i64(), it.i32()))
        .orElse(Unfit.NONE);
  }

  private static TaskRecord withData(
      TaskRecord head, boolean stillWaits, Optional<DataRows.Data> data) {
    History history = head.history();
    if (data.isEmpty()) {
      boolean waitsForTask = history.awaits().flatMap(Wait::task).isPresent();
      return stillWaits || waitsForTask ? head : head.withData(Bytes.EMPTY, History.NONE);
    }
    return head.withData(
        data.get().payload(), new History(data.get().entries(), history.awaits(), history.until()));
  }
}
