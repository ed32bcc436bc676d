package dev.mesh.protocols.raft.log;

import java.util.List;

/**
 * The log in memory: all entries after the compaction mark. A ring buffer makes access by index and
 * removal at both ends cheap.
 *
 * <p>Invariant: the entries follow the compaction mark without a gap, and their terms never
 * decrease.
 */
public final class RaftLog {
  private static final int LEAST_SLOTS = 16;

  private SnapshotMark compacted;
  private Entry[] ring = new Entry[LEAST_SLOTS];

  /**
   * For each slot, a running total of entry sizes, up to and including the slot's entry. The total
   * starts when the process starts.
   */
  private long[] weight = new long[LEAST_SLOTS];

  private int head;
  private int size;
  private long compactedWeight;

  public RaftLog(SnapshotMark compacted, List<Entry> entries) {
    this.compacted = compacted;
    entries.forEach(this::append);
  }

  /**
   * Returns the mark of the last entry that was compacted away. Only the state machine has the
   * entries up to it.
   */
  public SnapshotMark compacted() {
    return compacted;
  }

  public long firstIndex() {
    return compacted.index() + 1;
  }

  public long lastIndex() {
    return compacted.index() + size;
  }

  public long lastTerm() {
    return termAt(lastIndex());
  }

  /** Returns the size of the entries after {@code index}, in bytes. */
  public long bytesAfter(long index) {
    return weightAt(lastIndex()) - weightAt(index);
  }

  /** Returns the size of all entries, in bytes. */
  public long bytes() {
    return bytesAfter(compacted.index());
  }

  /** Returns whether {@link #termAt} knows the term of {@code index}. */
  public boolean knows(long index) {
    return index >= compacted.index() && index <= lastIndex();
  }

  /** Returns the term of an entry, or of the compaction mark. */
  public long termAt(long index) {
    return index == compacted.index() ? compacted.term() : ring[slot(index)].term();
  }

  /**
   * Returns whether the log has the entry with this index and term; if so, all entries before it
   * agree too (§5.3).
   */
  public boolean matches(long index, long term) {
    return knows(index) && termAt(index) == term;
  }

  /**
   * Returns whether another log, given by its last entry, is at least as up to date as this one
   * (§5.4.1). Only then may the candidate with that log get a vote.
   */
  public boolean isCoveredBy(long otherLastIndex, long otherLastTerm) {
    return otherLastTerm > lastTerm()
        || (otherLastTerm == lastTerm() && otherLastIndex >= lastIndex());
  }

  /** Returns the first entry in the log that has the same term as {@code index}. */
  public long firstOfTermAt(long index) {
    return firstNotBelow(termAt(index));
  }

  /** Returns the last entry whose term is at most {@code term}. */
  public long lastNotAbove(long term) {
    return firstNotBelow(term + 1) - 1;
  }

  /**
   * Returns the entries from {@code from} to {@code to}, or as many of them as fit into {@code
   * maxBytes}, but at least one.
   */
  public List<Entry> slice(long from, long to, long maxBytes) {
    long before = weightAt(from - 1);
    long end = from;
    while (end < to && weightAt(end + 1) - before <= maxBytes) {
      end++;
    }
    Entry[] slice = new Entry[(int) (end - from + 1)];
    for (int i = 0; i < slice.length; i++) {
      slice[i] = ring[slot(from + i)];
    }
    return List.of(slice);
  }

  public void append(Entry entry) {
    if (entry.index() != lastIndex() + 1 || entry.term() < lastTerm()) {
      throw new IllegalStateException(
          "entry "
              + entry.index()
              + " of term "
              + entry.term()
              + " does not follow entry "
              + lastIndex()
              + " of term "
              + lastTerm());
    }
    if (size == ring.length) {
      resize(2 * size);
    }
    long total = weightAt(lastIndex()) + entry.size();
    size++;
    int slot = slot(entry.index());
    ring[slot] = entry;
    weight[slot] = total;
  }

  /** Removes the entries from {@code fromIndex} on. */
  public void truncateFrom(long fromIndex) {
    while (lastIndex() >= fromIndex) {
      ring[slot(lastIndex())] = null;
      size--;
    }
  }

  /** Removes the entries up to {@code mark}, which must be in the log. */
  public void compactTo(SnapshotMark mark) {
    if (!matches(mark.index(), mark.term())) {
      throw new IllegalStateException("the log does not hold " + mark);
    }
    compactedWeight = weightAt(mark.index());
    int drop = (int) (mark.index() - compacted.index());
    for (int i = 0; i < drop; i++) {
      ring[(head + i) & (ring.length - 1)] = null;
    }
    head = (head + drop) & (ring.length - 1);
    size -= drop;
    compacted = mark;
    if (ring.length > LEAST_SLOTS && size < ring.length / 4) {
      resize(ring.length / 2);
    }
  }

  /** Removes all entries; the log continues after {@code mark}. */
  public void replaceBy(SnapshotMark mark) {
    truncateFrom(firstIndex());
    compacted = mark;
  }

  public void checkInvariants() {
    long previousTerm = compacted.term();
    for (long index = firstIndex(); index <= lastIndex(); index++) {
      Entry entry = ring[slot(index)];
      if (entry.index() != index || entry.term() < previousTerm) {
        throw new IllegalStateException("at " + index + " the log holds " + entry);
      }
      previousTerm = entry.term();
    }
  }

  /**
   * Finds the first entry whose term is at least {@code term}, by binary search, since terms never
   * decrease.
   */
  private long firstNotBelow(long term) {
    long low = firstIndex();
    long high = lastIndex() + 1;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (termAt(middle) >= term) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private long weightAt(long index) {
    return index == compacted.index() ? compactedWeight : weight[slot(index)];
  }

  private int slot(long index) {
    long offset = index - compacted.index() - 1;
    if (offset < 0 || offset >= size) {
      throw new IllegalStateException(
          "index " + index + " is not in the log of " + firstIndex() + " to " + lastIndex());
    }
    return (head + (int) offset) & (ring.length - 1);
  }

  private void resize(int slots) {
    Entry[] entries = new Entry[slots];
    long[] weights = new long[slots];
    for (int i = 0; i < size; i++) {
      int slot = (head + i) & (ring.length - 1);
      entries[i] = ring[slot];
      weights[i] = weight[slot];
    }
    ring = entries;
    weight = weights;
    head = 0;
  }
}
