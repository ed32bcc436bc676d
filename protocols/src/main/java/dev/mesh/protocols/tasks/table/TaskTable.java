package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The open and the failed tasks of a ledger. The heap has the tasks that workers hold, and those
 * that have changed since the latest checkpoint. A checkpoint gives each changed task its rows; a
 * change takes the task out of the rows again. So a task that begins and ends between two
 * checkpoints never has a row.
 */
public final class TaskTable {
  private static final Key SIZES = Table.COUNTERS.key().plus("tasks");
  private static final long MIN_SEGMENT_BYTES = 16 << 20;

  /** A task in the heap. */
  private static final class Slot {
    TaskRow row;

    /** Whether the rows have the task as it is now. */
    boolean isStored;

    /** The record from which the task's second row was written, if there is such a row. */
    Optional<TaskRecord> data = Optional.empty();

    /**
     * Whether the level allowed segments at the task's latest change. The level at the checkpoint
     * must not decide that, because replicas write their checkpoints at different times.
     */
    boolean mayHaveSegments;

    /** The stored history that the next checkpoint only extends, as the task was counted. */
    History inSegments = History.NONE;

    Slot(TaskRow row) {
      this.row = row;
    }

    void markStored() {
      isStored = true;
      data = Optional.of(row.record()).filter(TaskRowCodec::hasDataRow);
    }

    /** Compares by identity: payload and history are immutable, and may be large. */
    @SuppressWarnings("ReferenceEquality")
    boolean isDataStored() {
      TaskRecord task = row.record();
      return data.isPresent()
          && data.get().history().entries() == task.history().entries()
          && data.get().content().payload() == task.content().payload();
    }
  }

  private final BufferedRows rows;
  private final Lines lines;
  private final DataRows data;
  private BiConsumer<TaskRow, Optional<TaskRow>> listener = (before, after) -> {};

  /** In the order of arrival, in which the store is quickest to write the rows of a queue. */
  private final Map<String, Slot> inHeap = new LinkedHashMap<>();

  /** The number of rows in each table. The check for a new id skips an empty table. */
  private final Map<Table, Long> sizes = new EnumMap<>(Table.class);

  private int heldTasks;
  private long heldBytes;
  private long otherBytes;

  /** The heap of the changed tasks' long histories, as far as the rows have them already. */
  private long segmentBytes;

  /**
   * Reads the tasks that workers hold.
   *
   * @param cacheBytes the heap for the long histories of all ledgers together
   */
  public TaskTable(BufferedRows rows, Lines lines, CurrentEntry entry, long cacheBytes) {
    this.data = new DataRows(rows, entry, cacheBytes);
    this.rows = rows;
    this.lines = lines;
    Optional<BinaryReader> stored = rows.get(SIZES).map(BinaryReader::new);
    for (Table table : List.of(Table.HELD, Table.WAITING, Table.FAILED)) {
      sizes.put(table, stored.map(BinaryReader::i64).orElse(0L));
    }
    Key held = Table.HELD.key();
    for (Row row : rows.first(held, Math.toIntExact(size(Table.HELD)))) {
      Slot slot = new Slot(decode(row.key().endingAfter(held, 0), row.value()));
      slot.markStored();
      inHeap.put(slot.row.id(), slot);
      count(slot);
    }
  }

  // ---- reading

  public Optional<TaskRow> find(String id) {
    Optional<TaskRow> task = findInHeap(id);
    return task.isPresent() ? task : read(id).map(value -> decode(id, value));
  }

  /** Returns a task, perhaps without its payload and its steps. Do not change such a task. */
  public Optional<TaskRow> findBrief(String id) {
    Optional<TaskRow> task = findInHeap(id);
    return task.isPresent()
        ? task
        : read(id).map(it -> TaskRowCodec.fromBytes(it, Optional::empty));
  }

  public Optional<TaskRow> findInHeap(String id) {
    Slot slot = inHeap.get(id);
    return slot == null ? Optional.empty() : Optional.of(slot.row);
  }

  private Optional<Bytes> read(String id) {
    Optional<Bytes> waiting = read(Table.WAITING, id);
    return waiting.isPresent() ? waiting : read(Table.FAILED, id);
  }

  private Optional<Bytes> read(Table table, String id) {
    return size(table) == 0 ? Optional.empty() : rows.get(table.key().endingIn(id));
  }

  private TaskRow decode(String id, Bytes value) {
    return TaskRowCodec.fromBytes(value, () -> Optional.of(data.read(id)));
  }

  /** Returns whether a task has a long history that a change need neither read nor write whole. */
  public boolean hasSegmentsInHeap(String id) {
    Slot slot = inHeap.get(id);
    return slot == null ? data.isCached(id) : data.needsSegments(slot.row.record().history());
  }

  public long size(Table table) {
    return sizes.get(table);
  }

  public Stream<TaskRow> inHeap() {
    return inHeap.values().stream().map(slot -> slot.row);
  }

  /** Visits all tasks with the wanted ids. This reads the whole ledger. */
  public void forEach(Predicate<String> isWanted, Consumer<TaskRow> visitor) {
    inHeap().filter(row -> isWanted.test(row.id())).forEach(visitor);
    for (Table table : List.of(Table.WAITING, Table.FAILED)) {
      rows.forEach(
          table.key(),
          (key, value) -> {
            String id = key.endingAfter(table.key(), 0);
            if (isWanted.test(id)) {
              visitor.accept(decode(id, value));
            }
          });
    }
  }

  public long heldBytes() {
    return heldBytes;
  }

  /** Returns the number of tasks that the next checkpoint takes out of the heap. */
  public int unstoredTasks() {
    return inHeap.size() - heldTasks;
  }

  /** Returns how much the next checkpoint writes for these tasks. */
  public long unstoredBytes() {
    return otherBytes;
  }

  /** Returns how full the heap is with the stored segments of these tasks; it is full at 1. */
  public double segmentLoad() {
    return (double) segmentBytes / Math.max(MIN_SEGMENT_BYTES, data.maxCachedBytes());
  }

  // ---- changing

  /** Sets the listener for each task that is replaced or removed, while an entry is applied. */
  public void setListener(BiConsumer<TaskRow, Optional<TaskRow>> next) {
    listener = next;
  }

  public void add(TaskRow task) {
    Slot slot = new Slot(task);
    slot.mayHaveSegments = data.allowsSegments();
    inHeap.put(task.id(), slot);
    count(slot);
    lines.announce(Optional.empty(), Optional.of(task));
  }

  /**
   * Replaces a task that {@link #find} has returned. A large task goes straight back to its rows if
   * its second row stays as it is, so that a change to many such tasks takes little heap.
   */
  public void replace(TaskRow before, TaskRow after) {
    boolean wasInHeap = inHeap.containsKey(before.id());
    Slot slot = takeOut(before);
    slot.row = after;
    slot.mayHaveSegments = data.allowsSegments();
    if (!wasInHeap && !after.record().isHeld() && slot.isDataStored()) {
      store(slot);
    } else {
      inHeap.put(after.id(), slot);
      count(slot);
    }
    lines.announce(Optional.of(before), Optional.of(after));
    listener.accept(before, Optional.of(after));
  }

  /** Removes a task that {@link #find} has returned. */
  public void remove(TaskRow task) {
    takeOut(task).data.ifPresent(data::delete);
    inHeap.remove(task.id());
    listener.accept(task, Optional.empty());
    lines.announce(Optional.of(task), Optional.empty());
  }

  /** Deletes the rows of a task that is about to change, except for its second row. */
  private Slot takeOut(TaskRow task) {
    Slot slot = inHeap.get(task.id());
    if (slot == null) {
      slot = new Slot(task);
      slot.markStored();
    } else {
      count(slot, -1);
    }
    if (slot.isStored) {
      slot.isStored = false;
      rows.delete(task.table().key().endingIn(task.id()));
      sizes.merge(task.table(), -1L, Long::sum);
      ListIndex.keysOf(task).forEach(rows::delete);
      task.places().forEach(lines::erase);
    }
    return slot;
  }

  private void count(Slot slot) {
    History history = slot.row.record().history();
    slot.inSegments =
        slot.data
            .map(TaskRecord::history)
            .filter(it -> data.needsSegments(it) && it.entries().size() <= history.entries().size())
            .orElse(History.NONE);
    count(slot, 1);
  }

  private void count(Slot slot, int sign) {
    long bytes = (long) sign * slot.row.bytes();
    if (slot.row.record().isHeld()) {
      heldTasks += sign;
      heldBytes += bytes;
    } else {
      otherBytes += bytes - (long) sign * slot.inSegments.bytes();
      segmentBytes += sign * DataRows.heapBytesOf(slot.inSegments);
    }
  }

  /** Writes the rows of the changed tasks, and keeps only the held tasks in the heap. */
  public void store() {
    inHeap.values().stream().filter(slot -> !slot.isStored).forEach(this::store);
    inHeap.values().removeIf(slot -> !slot.row.record().isHeld());
    otherBytes = 0;
    segmentBytes = 0;
    BinaryWriter out = new BinaryWriter(32);
    sizes.values().forEach(out::i64);
    rows.put(SIZES, out.done());
  }

  private void store(Slot slot) {
    TaskRow task = slot.row;
    rows.put(task.table().key().endingIn(task.id()), TaskRowCodec.toBytes(task));
    sizes.merge(task.table(), 1L, Long::sum);
    if (!TaskRowCodec.hasDataRow(task.record())) {
      slot.data.ifPresent(data::delete);
    } else if (!slot.isDataStored()
        || (slot.mayHaveSegments && data.lacksSegments(task.record()))) {
      data.write(task.record(), slot.data, slot.mayHaveSegments);
    }
    ListIndex.keysOf(task).forEach(key -> rows.put(key, Bytes.EMPTY));
    task.places().forEach(lines::write);
    if (task.record().isHeld()) {
      slot.row = task.copy();
      slot.markStored();
    }
  }
}
