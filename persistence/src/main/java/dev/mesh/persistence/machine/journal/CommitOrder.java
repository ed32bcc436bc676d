package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.WriteBackCache;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Optional;

/**
 * The events of a group in the order in which they were committed, for Pekko's {@code
 * eventsBySlices} and {@code eventsByTag} queries. Each event has a commit number, counted from 1
 * in its group. The numbers are the same at every replica and are never used again.
 *
 * <p>The events of one append are called a run. The events of a run have consecutive commit
 * numbers. Each run is stored in two rows: the key of one row contains the commit number of the
 * run's last event, and the key of the other contains the persistence id. Each tag of an event adds
 * a row, whose key contains the tag and the event's commit number. Used by the machine's thread.
 */
final class CommitOrder {
  /**
   * The maximum number of runs that one command deletes, because each run must be read before it is
   * deleted. The remaining runs are left to the next deletion, and queries do not show them
   * meanwhile.
   */
  private static final int MAX_RUNS_DELETED = 1024;

  private static final long NOT_LOADED = -1;

  /** The events of one append. */
  record Run(String persistenceId, long firstSeqNr, long firstNumber, int count) {
    /** Decodes the row whose key contains the commit number of the run's last event. */
    static Run decode(byte[] key, Bytes value) {
      BinaryReader in = new BinaryReader(value);
      String id = in.text();
      long firstSeqNr = in.i64();
      int count = in.i32();
      return new Run(id, firstSeqNr, JournalKeys.lastNumberOf(key) - count + 1, count);
    }

    static Bytes encode(String persistenceId, long firstSeqNr, int count) {
      return new BinaryWriter(32 + persistenceId.length())
          .text(persistenceId)
          .i64(firstSeqNr)
          .i32(count)
          .done();
    }

    long lastNumber() {
      return firstNumber + count - 1;
    }
  }

  /** The row of a run under its persistence id. It leads to all other rows of the run. */
  private record Numbers(long firstNumber, int count, List<EventTag> tags) {
    static Numbers decode(Bytes value) {
      BinaryReader in = new BinaryReader(value);
      return new Numbers(
          in.i64(), in.i32(), in.hasMore() ? in.list(EventTag::readFrom) : List.of());
    }

    Bytes encode() {
      BinaryWriter out = new BinaryWriter(Long.BYTES + Integer.BYTES).i64(firstNumber).i32(count);
      return (tags.isEmpty() ? out : out.list(tags, EventTag::writeTo)).done();
    }

    byte[] keyOf(EventTag tag) {
      return JournalKeys.tagged(tag.name(), firstNumber + tag.position());
    }
  }

  private final GroupStore store;
  private final WriteBackCache runs;
  private long last = NOT_LOADED;
  private boolean changed;

  CommitOrder(GroupStore store) {
    this.store = store;
    this.runs = new WriteBackCache(store);
  }

  /** Returns the commit number of the last event in a view. */
  static long lastIn(GroupView view) {
    return decodeLast(view.get(JournalKeys.lastCommitted()));
  }

  private static long decodeLast(Bytes stored) {
    return stored == null ? 0 : new BinaryReader(stored).i64();
  }

  /** Gives the events of an append their commit numbers, and lists them under their tags. */
  void append(
      String persistenceId, long firstSeqNr, int count, List<EventTag> tags, GroupChanges changes) {
    load();
    Numbers numbers = new Numbers(last + 1, count, tags);
    last += count;
    changed = true;
    changes.put(JournalKeys.committed(last), Run.encode(persistenceId, firstSeqNr, count));
    runs.put(JournalKeys.run(persistenceId, firstSeqNr), numbers.encode(), changes);
    for (EventTag tag : tags) {
      changes.put(numbers.keyOf(tag), Run.encode(persistenceId, firstSeqNr + tag.position(), 1));
    }
  }

  private void load() {
    if (last == NOT_LOADED) {
      last = decodeLast(store.get(JournalKeys.lastCommitted()));
    }
  }

  /** Skips the commit numbers up to {@code floor}, and records the gap for {@link #beforeGap}. */
  void raise(long floor, GroupChanges changes) {
    load();
    if (floor > last) {
      changes.put(JournalKeys.raisedTo(floor), new BinaryWriter(Long.BYTES).i64(last).done());
      last = floor;
      changed = true;
    }
  }

  /**
   * Returns the last commit number of a restored backup, if {@code number} is in the gap that
   * follows. Such a number is of an event that the restore has lost.
   */
  static Optional<Long> beforeGap(GroupView view, long number) {
    long[] before = {number};
    view.scan(
        JournalKeys.after(JournalKeys.raisedTo(number)),
        JournalKeys.after(JournalKeys.raisedTo(Long.MAX_VALUE)),
        (key, value) -> {
          before[0] = decodeLast(value);
          return false;
        });
    return Optional.of(before[0]).filter(last -> last < number);
  }

  /** Returns the tags of a run that is not deleted. */
  List<EventTag> tagsOf(String persistenceId, long firstSeqNr) {
    return Numbers.decode(runs.get(JournalKeys.run(persistenceId, firstSeqNr))).tags();
  }

  /**
   * Deletes an actor's runs that end at or before {@code toSeqNr}, oldest first.
   *
   * @param firstRun the first sequence number of the oldest run
   * @return the first sequence number of the oldest run that is left
   */
  long delete(String persistenceId, long firstRun, long toSeqNr, GroupChanges changes) {
    long first = firstRun;
    for (int deleted = 0; deleted < MAX_RUNS_DELETED && first <= toSeqNr; deleted++) {
      byte[] key = JournalKeys.run(persistenceId, first);
      Numbers run = Numbers.decode(runs.get(key));
      if (first + run.count() - 1 > toSeqNr) {
        return first;
      }
      changes.delete(JournalKeys.committed(run.firstNumber() + run.count() - 1));
      run.tags().forEach(tag -> changes.delete(run.keyOf(tag)));
      runs.delete(key, changes);
      first += run.count();
    }
    return first;
  }

  /** Adds the last commit number to the changes of the entry. */
  void flush(GroupChanges changes) {
    if (changed) {
      changes.put(JournalKeys.lastCommitted(), new BinaryWriter(Long.BYTES).i64(last).done());
      changed = false;
    }
  }

  void onCommitted(long writeNumber) {
    runs.onCommitted(writeNumber);
  }

  void reset() {
    last = NOT_LOADED;
    changed = false;
    runs.reset();
  }
}
