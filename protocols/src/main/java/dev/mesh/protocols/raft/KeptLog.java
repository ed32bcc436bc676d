package dev.mesh.protocols.raft;

import dev.mesh.protocols.raft.log.Entry;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The entries that a leader has compacted away, but keeps on disk for followers that are catching
 * up. Without these entries, a follower would need the next snapshot as soon as it has installed
 * one. The host stores the entries in segments, each of the size of one message.
 *
 * <p>Invariant: the segments follow each other without a gap, and end where the log begins.
 */
final class KeptLog {
  /** The entries after an index, up to {@code lastIndex}. */
  private record Segment(long lastIndex, long bytes) {}

  private final RaftState state;

  /** The segments, by the index before their first entry. */
  private final NavigableMap<Long, Segment> segments = new TreeMap<>();

  /** The terms, each by an index from which it holds. */
  private final NavigableMap<Long, Long> terms = new TreeMap<>();

  private long bytes;

  KeptLog(RaftState state) {
    this.state = state;
  }

  /** Returns the least index after which the leader has all entries. */
  long start() {
    return segments.isEmpty() ? state.log.compacted().index() : segments.firstKey();
  }

  /** Returns whether the leader has all entries after {@code index}, here or in its log. */
  boolean reaches(long index) {
    return index >= start();
  }

  /** Returns the term of an index that this log {@link #reaches}. */
  long termAt(long index) {
    return state.log.knows(index) ? state.log.termAt(index) : terms.floorEntry(index).getValue();
  }

  /** Returns the first index of the segment that has this entry. */
  long segmentOf(long index) {
    return segments.lowerKey(index) + 1;
  }

  /**
   * Keeps the entries after {@code needed}, before the log is compacted to {@code index}. Beyond
   * {@code maxBytes}, the oldest entries are dropped.
   */
  void keep(long needed, long index, long maxBytes) {
    long first = Math.max(needed, state.log.compacted().index());
    if (first >= index || state.log.bytesAfter(first) - state.log.bytesAfter(index) > maxBytes) {
      clear();
      return;
    }
    dropUpTo(needed);
    long more = state.log.bytesAfter(first) - state.log.bytesAfter(index);
    while (bytes + more > maxBytes) {
      dropUpTo(segments.firstEntry().getValue().lastIndex());
    }
    for (long after = first; after < index; ) {
      after = addSegment(after, index);
    }
  }

  /** Returns the last index of the new segment. */
  private long addSegment(long after, long limit) {
    RaftSettings.Inflight message = state.settings.inflight();
    long to = Math.min(limit, after + message.maxEntries());
    List<Entry> entries = state.log.slice(after + 1, to, message.maxBytesPerAppend());
    long last = after + entries.size();
    long size = state.log.bytesAfter(after) - state.log.bytesAfter(last);
    for (long index = after; index <= last; index++) {
      if (terms.isEmpty() || terms.lastEntry().getValue() != state.log.termAt(index)) {
        terms.put(index, state.log.termAt(index));
      }
    }
    segments.put(after, new Segment(last, size));
    bytes += size;
    state.outbox.act(new Effect.KeepSegment(entries));
    return last;
  }

  /** Drops the segments that have no entry after {@code index}. */
  void dropUpTo(long index) {
    long dropped = 0;
    while (!segments.isEmpty() && segments.firstEntry().getValue().lastIndex() <= index) {
      Segment oldest = segments.pollFirstEntry().getValue();
      bytes -= oldest.bytes();
      dropped = oldest.lastIndex();
    }
    if (dropped > 0) {
      state.outbox.act(new Effect.DropSegments(dropped));
    }
    if (segments.isEmpty()) {
      terms.clear();
    }
  }

  void clear() {
    dropUpTo(Long.MAX_VALUE);
  }

  boolean isEmpty() {
    return segments.isEmpty();
  }

  void checkInvariants() {
    long end = start();
    for (Map.Entry<Long, Segment> segment : segments.entrySet()) {
      end = segment.getKey() == end ? segment.getValue().lastIndex() : -1;
    }
    if (end != state.log.compacted().index()) {
      throw new IllegalStateException(
          "the kept segments %s do not lead to entry %d"
              .formatted(segments, state.log.firstIndex()));
    }
  }
}
