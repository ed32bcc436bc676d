package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.RaftLog;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the log records that are not written yet, the writes in progress, and the messages that
 * must not leave before a write is on disk. Votes and acknowledgements go through {@link
 * #sendOnceDurable}.
 *
 * <p>Invariants: {@code persistedIndex <= lastIndex}; every held message waits for a batch that is
 * not yet on disk.
 */
final class PendingWrites {
  /**
   * A batch that is being written. Once it is on disk, the current log is durable up to {@code
   * lastIndex}.
   */
  private record Write(long batch, long lastIndex) {}

  /** A message that must not leave before {@code batch} is on disk. */
  record Promise(long batch, PeerId to, Message message) {}

  private final RaftLog log;
  private final List<LogRecord> gathered = new ArrayList<>();

  /** The most recently appended entries, which will be written as one log record. */
  private final List<Entry> appended = new ArrayList<>();

  private Deque<Write> underWay = new ArrayDeque<>();
  private final Deque<Promise> promises = new ArrayDeque<>();
  private long lastBatch;
  private long persistedBatch;
  private long persistedIndex;

  /** The batch that contains the current term and vote. */
  private long hardStateBatch;

  PendingWrites(RaftLog log) {
    this.log = log;
    this.persistedIndex = log.lastIndex();
  }

  /** Returns the last entry up to which the log is on this peer's disk. */
  long persistedIndex() {
    return persistedIndex;
  }

  /** Returns whether the current term and vote are on disk. */
  boolean isHardStateDurable() {
    return hardStateBatch <= persistedBatch;
  }

  /**
   * Records a new term or vote. If a vote directly follows a change of term, both are written as
   * one record.
   */
  void hardState(HardState state) {
    int last = gathered.size() - 1;
    if (appended.isEmpty() && last >= 0 && gathered.get(last) instanceof LogRecord.TermAndVote) {
      gathered.remove(last);
    }
    gather(new LogRecord.TermAndVote(state));
    hardStateBatch = presentBatch();
  }

  void appended(Entry entry) {
    appended.add(entry);
  }

  void truncated(long fromIndex) {
    gather(new LogRecord.Truncated(fromIndex));
    capAt(fromIndex - 1);
  }

  /**
   * Records a compaction. Repeats the term and vote, so that the log writer may delete all earlier
   * records.
   */
  void compacted(SnapshotMark mark, HardState state) {
    gather(new LogRecord.CompactedTo(mark));
    gather(new LogRecord.TermAndVote(state));
    persistedIndex = Math.max(persistedIndex, mark.index());
  }

  void snapshotInstalled(SnapshotMark mark, HardState state) {
    gather(new LogRecord.SnapshotInstalled(mark));
    gather(new LogRecord.TermAndVote(state));
    capAt(mark.index());
    persistedIndex = mark.index();
  }

  /** Sends {@code message} once everything recorded so far is on disk. */
  void sendOnceDurable(PeerId to, Message message, Outbox outbox) {
    if (presentBatch() <= persistedBatch) {
      outbox.send(to, message);
    } else {
      promises.add(new Promise(presentBatch(), to, message));
    }
  }

  /** Returns everything recorded since the last call as one write. */
  Optional<Effect.Persist> drain() {
    closeAppended();
    if (gathered.isEmpty()) {
      return Optional.empty();
    }
    lastBatch++;
    underWay.add(new Write(lastBatch, log.lastIndex()));
    Effect.Persist write = new Effect.Persist(lastBatch, gathered);
    gathered.clear();
    return Optional.of(write);
  }

  /** Records that a batch is on disk. Returns the messages that may leave now, in order. */
  List<Promise> persisted(long batch) {
    if (batch > lastBatch) {
      throw new IllegalArgumentException(
          "batch %d is reported as written, but the last one is %d".formatted(batch, lastBatch));
    }
    persistedBatch = Math.max(persistedBatch, batch);
    while (!underWay.isEmpty() && underWay.peek().batch() <= batch) {
      persistedIndex = Math.max(persistedIndex, underWay.remove().lastIndex());
    }
    List<Promise> due = new ArrayList<>();
    while (!promises.isEmpty() && promises.peek().batch() <= batch) {
      due.add(promises.remove());
    }
    return due;
  }

  void checkInvariants() {
    if (persistedIndex > log.lastIndex() || persistedIndex < log.compacted().index()) {
      throw new IllegalStateException(
          "entry %d is on disk, but the log ends at %d".formatted(persistedIndex, log.lastIndex()));
    }
    if (!promises.isEmpty() && promises.peek().batch() <= persistedBatch) {
      throw new IllegalStateException("still held: " + promises.peek());
    }
  }

  /** Returns the batch that contains, or will contain, everything recorded so far. */
  private long presentBatch() {
    return gathered.isEmpty() && appended.isEmpty() ? lastBatch : lastBatch + 1;
  }

  private void gather(LogRecord record) {
    closeAppended();
    gathered.add(record);
  }

  private void closeAppended() {
    if (!appended.isEmpty()) {
      gathered.add(new LogRecord.Appended(appended));
      appended.clear();
    }
  }

  /**
   * Caps the persisted index, and the last index of each write in flight, at {@code index}, because
   * later entries were removed from the log.
   */
  private void capAt(long index) {
    persistedIndex = Math.min(persistedIndex, index);
    Deque<Write> capped = new ArrayDeque<>();
    for (Write write : underWay) {
      capped.add(new Write(write.batch(), Math.min(write.lastIndex(), index)));
    }
    underWay = capped;
  }
}
