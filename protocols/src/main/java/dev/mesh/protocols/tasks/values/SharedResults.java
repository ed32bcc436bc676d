package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.SharedValue;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.KindTable;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The large results of predecessors. A result is stored once for all successors of one kind, whose
 * histories have a {@link SharedValue} in its place. It counts for the disk space of that kind, and
 * is deleted when the last of these tasks has ended.
 */
public final class SharedResults {
  private static final Key BOUND = Table.COUNTERS.key().plus("results");

  /** A kind that takes less than one part in so many of the bound gets results in any case. */
  private static final int SMALL_KIND_PARTS = 16;

  private final CurrentEntry entry;
  private final BufferedRows rows;
  private final KindTable kinds;

  /** The size of the open tasks beyond which no further result is stored. */
  private long bound;

  // A thousand successors in a row get the same result.
  private Bytes lastResult = Bytes.EMPTY;
  private long lastChecksum;

  public SharedResults(CurrentEntry entry, BufferedRows rows, KindTable kinds) {
    this.entry = entry;
    this.rows = rows;
    this.kinds = kinds;
    this.bound = rows.get(BOUND).map(it -> new BinaryReader(it).i64()).orElse(Long.MAX_VALUE);
  }

  /** Returns the bound that {@link Change.BoundResults} has set. */
  public long bound() {
    return bound;
  }

  public void setBound(long bytes) {
    bound = bytes;
    rows.put(BOUND, new BinaryWriter(Long.BYTES).i64(bytes).done());
  }

  /** Returns the entry that stands for a result; empty if there is no room for the result. */
  public Optional<HistoryEntry> share(String kind, HistoryEntry result) {
    SharedValue value =
        new SharedValue(result.name(), checksum(result.result()), result.result().length());
    if (sharers(kind, value) == 0 && !hasRoom(kind, value.length())) {
      return Optional.empty();
    }
    acquire(kind, value, result::result);
    return Optional.of(value.toStep(result.at()));
  }

  private boolean hasRoom(String kind, int bytes) {
    return kinds.total(Counter.OPEN_BYTES) + bytes <= bound
        || kinds.get(kind, Counter.OPEN_BYTES) + bytes <= bound / SMALL_KIND_PARTS;
  }

  @SuppressWarnings("ReferenceEquality") // comparing the bytes would cost as much as the checksum
  private long checksum(Bytes result) {
    if (result != lastResult) {
      lastResult = result;
      lastChecksum =
          (checksum(new CRC32C(), result) << Integer.SIZE) | checksum(new CRC32(), result);
    }
    return lastChecksum;
  }

  private static long checksum(Checksum sum, Bytes result) {
    sum.update(result.buffer());
    return sum.getValue();
  }

  /** Lets a task share the results that its history names, and that {@code source} has. */
  public void acquire(TaskRow task, SharedResults source) {
    for (SharedValue value : valuesOf(task)) {
      acquire(task.kind(), value, () -> source.read(task.kind(), value));
    }
  }

  private void acquire(String kind, SharedValue value, Supplier<Bytes> result) {
    int sharers = sharers(kind, value);
    if (sharers == 0) {
      rows.add(key(Table.SHARED, kind, value), result.get());
      kinds.add(kind, Counter.OPEN_BYTES, value.length());
      entry.charge(value.length());
    }
    setSharers(kind, value, sharers + 1);
  }

  /** Takes the results from a task that has ended. */
  public void release(TaskRow task) {
    for (SharedValue value : valuesOf(task)) {
      int left = sharers(task.kind(), value) - 1;
      if (left > 0) {
        setSharers(task.kind(), value, left);
      } else {
        rows.delete(key(Table.SHARERS, task.kind(), value));
        rows.delete(key(Table.SHARED, task.kind(), value));
        kinds.add(task.kind(), Counter.OPEN_BYTES, -value.length());
      }
    }
  }

  public static List<SharedValue> valuesOf(TaskRow task) {
    History history = task.record().history();
    return history.sharedBytes() == 0
        ? List.of()
        : history.entries().stream().filter(SharedValue::isStoredIn).map(SharedValue::of).toList();
  }

  /** Returns a task with its own copy of each result. */
  public TaskRow withCopies(TaskRow task) {
    History history = task.record().history();
    return history.sharedBytes() == 0
        ? task
        : task.with(history.map(it -> forHandler(task.kind(), it)));
  }

  /** Returns entries of an open task's history as its handler gets them. */
  public List<HistoryEntry> forHandler(TaskRecord task, List<HistoryEntry> entries) {
    if (task.history().sharedBytes() == 0) {
      return entries;
    }
    String kind = task.content().readKind();
    return entries.stream().map(it -> forHandler(kind, it)).toList();
  }

  /** Returns an entry of a history as the handler gets it. */
  private HistoryEntry forHandler(String kind, HistoryEntry step) {
    if (!SharedValue.isStoredIn(step)) {
      return step;
    }
    SharedValue value = SharedValue.of(step);
    return new HistoryEntry(value.entry(), step.at(), read(kind, value));
  }

  private Bytes read(String kind, SharedValue value) {
    return rows.get(key(Table.SHARED, kind, value)).orElseThrow();
  }

  public int sharers(String kind, SharedValue value) {
    return rows.get(key(Table.SHARERS, kind, value))
        .map(it -> new BinaryReader(it).i32())
        .orElse(0);
  }

  private void setSharers(String kind, SharedValue value, int count) {
    rows.put(key(Table.SHARERS, kind, value), new BinaryWriter(Integer.BYTES).i32(count).done());
  }

  private static Key key(Table table, String kind, SharedValue value) {
    return table
        .key()
        .plus(kind)
        .plus(value.checksum())
        .plus(value.length())
        .endingIn(value.entry());
  }
}
