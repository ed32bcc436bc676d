package dev.mesh.protocols.tasks.ended;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The records of a page of {@link EndedTasks}, each with its length before it. Thread-safe.
 *
 * @param isInHeap whether reading needs no disk
 */
public record Page(Supplier<Bytes> records, boolean isInHeap) {
  public static Page inHeap(Bytes records) {
    return new Page(() -> records, true);
  }

  /** Returns a page that is read when it is needed, and is empty if it was dropped by then. */
  static Page stored(Rows rows, Key key) {
    return new Page(() -> rows.get(key).orElse(Bytes.EMPTY), false);
  }

  /** Reads the tasks in the order in which they ended. */
  public List<TaskRecord> tasks() {
    return tasks(id -> true);
  }

  /** Reads the tasks with the wanted ids. Decodes no other record. */
  List<TaskRecord> tasks(Predicate<String> isWanted) {
    List<TaskRecord> tasks = new ArrayList<>();
    for (BinaryReader in = new BinaryReader(records.get()); in.hasMore(); ) {
      Bytes record = in.bytes();
      if (isWanted.test(TaskRecord.idOf(record))) {
        tasks.add(TaskRecord.fromBytes(record));
      }
    }
    return tasks;
  }

  /** Visits the kind and the stored size of each task. */
  public void forEachSize(ObjLongConsumer<String> visitor) {
    for (BinaryReader in = new BinaryReader(records.get()); in.hasMore(); ) {
      Bytes record = in.bytes();
      visitor.accept(TaskRecord.fromBytes(record).content().readKind(), record.length());
    }
  }

  /** Returns the last record of a task. */
  public Optional<TaskRecord> find(String id) {
    Bytes wanted = new BinaryWriter(Integer.BYTES + id.length()).text(id).done();
    Bytes latest = Bytes.EMPTY;
    for (BinaryReader in = new BinaryReader(records.get()); in.hasMore(); ) {
      Bytes record = in.bytes(); // begins with its id
      if (record.length() > wanted.length() && record.slice(0, wanted.length()).equals(wanted)) {
        latest = record;
      }
    }
    return latest.isEmpty() ? Optional.empty() : Optional.of(TaskRecord.fromBytes(latest));
  }
}
