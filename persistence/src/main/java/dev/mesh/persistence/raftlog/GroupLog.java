package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.Store.WriteCallback;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/** Appends to one group's log, and truncates its prefix after a compaction. */
final class GroupLog implements LogWriter {
  /** A batch on disk. {@code lastIndex} is the index of the last entry in it; 0 if it has none. */
  private record StoredBatch(long number, long lastIndex) {}

  private final Store store;
  private final LogFrames frames;
  private final ArrayDeque<StoredBatch> onDisk = new ArrayDeque<>();
  private long nextNumber;
  private long lastBatch;

  /**
   * @param first the number of the first batch on disk
   */
  GroupLog(Store store, LogFrames frames, long first) {
    this.store = store;
    this.frames = frames;
    this.nextNumber = first;
  }

  /** Notes a batch that was found on disk. */
  void recovered(long number, List<LogRecord> records) {
    onDisk.add(new StoredBatch(number, lastIndex(records)));
    nextNumber = number + 1;
  }

  @Override
  public void append(long batch, List<LogRecord> records, WriteCallback callback) {
    if (batch != lastBatch + 1) {
      throw new IllegalArgumentException(
          "batch " + batch + " of a Raft log comes after batch " + lastBatch);
    }
    Batch write =
        new Batch().put(Keyspace.LOGS, frames.batchKey(nextNumber), frames.batch(records));
    onDisk.add(new StoredBatch(nextNumber, lastIndex(records)));
    Optional<Batch> dropFront = mark(records).map(mark -> dropFront(mark, nextNumber));
    nextNumber++;
    lastBatch = batch;
    store.write(
        write,
        Durability.SYNCED,
        failure -> {
          if (failure == null) {
            // The deletion is not synced: if it is lost in a crash, the next compaction repeats it.
            dropFront.ifPresent(it -> store.write(it, Durability.ORDERED, ignored -> {}));
          }
          callback.done(failure);
        });
  }

  @Override
  public Optional<String> busyReason() {
    return store.busyReason();
  }

  /**
   * Returns a write that deletes the oldest batches, as long as the snapshot at {@code mark} covers
   * all their entries. Always keeps the batch numbered {@code markBatch}, because that batch
   * contains the mark and a copy of the Raft term and vote.
   */
  private Batch dropFront(SnapshotMark mark, long markBatch) {
    long oldFirst = onDisk.peekFirst().number();
    while (onDisk.peekFirst().number() < markBatch
        && onDisk.peekFirst().lastIndex() <= mark.index()) {
      onDisk.removeFirst();
    }
    long first = onDisk.peekFirst().number();
    return new Batch()
        .deleteNumbered(Keyspace.LOGS, oldFirst, first, frames::batchKey)
        .put(Keyspace.LOGS, frames.headKey(), frames.head(new LogFrames.Head(first, mark.index())));
  }

  private static long lastIndex(List<LogRecord> records) {
    long last = 0;
    for (LogRecord record : records) {
      last = Math.max(last, lastIndex(record));
    }
    return last;
  }

  /** Returns the index of the last entry that a record appends; 0 if it appends none. */
  static long lastIndex(LogRecord record) {
    return record instanceof LogRecord.Appended it && !it.entries().isEmpty()
        ? it.entries().get(it.entries().size() - 1).index()
        : 0;
  }

  /** Returns the last {@link SnapshotMark} (compaction point) in a batch. */
  private static Optional<SnapshotMark> mark(List<LogRecord> records) {
    for (int i = records.size() - 1; i >= 0; i--) {
      Optional<SnapshotMark> mark = mark(records.get(i));
      if (mark.isPresent()) {
        return mark;
      }
    }
    return Optional.empty();
  }

  /** Returns the compaction point that a record sets, if any. */
  static Optional<SnapshotMark> mark(LogRecord record) {
    if (record instanceof LogRecord.CompactedTo it) {
      return Optional.of(it.mark());
    } else if (record instanceof LogRecord.SnapshotInstalled it) {
      return Optional.of(it.mark());
    }
    return Optional.empty();
  }
}
