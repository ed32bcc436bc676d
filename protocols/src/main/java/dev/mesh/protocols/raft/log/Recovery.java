package dev.mesh.protocols.raft.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Rebuilds a replica's persistent state at start from its log records, in the order they were
 * written. Throws {@link IllegalStateException} if the records contradict each other. A record of a
 * vote or of acknowledged entries could then be missing, so the replica must not take part in the
 * group. Not thread-safe.
 *
 * <p>The log writer may have deleted the oldest records (see {@link LogRecord}), so the first entry
 * may have any index. A later compaction mark must then cover the gap.
 */
public final class Recovery {
  private HardState hardState = HardState.INITIAL;
  private SnapshotMark compacted;
  private final List<Entry> entries = new ArrayList<>();

  /** The index before the first entry in {@code entries}. */
  private long base;

  private boolean begun;

  /**
   * Begins with the state of a replica that has no records.
   *
   * @param bootstrap the founding members of the group, which every founder must list identically;
   *     {@link Membership#NONE} for a replica that joins later. Records on disk take precedence
   */
  public Recovery(Membership bootstrap) {
    this.compacted = SnapshotMark.beginning(bootstrap);
  }

  /** Replays the next record. */
  public void add(LogRecord record) {
    switch (record) {
      case LogRecord.TermAndVote it -> termAndVote(it.state());
      case LogRecord.Appended it -> it.entries().forEach(this::append);
      case LogRecord.Truncated it -> truncate(it.fromIndex());
      case LogRecord.CompactedTo it -> compact(it.mark());
      case LogRecord.SnapshotInstalled it -> replace(it.mark());
    }
  }

  /**
   * Returns the rebuilt state; call it after the last record.
   *
   * @param machine the last entry that the state machine has durably applied, or the mark of the
   *     snapshot that it has durably installed
   */
  public RecoveredState recovered(SnapshotMark machine) {
    if (base > compacted.index()) {
      throw broken("it begins at entry " + (base + 1) + ", not after entry " + compacted.index());
    }
    if (machine.index() < compacted.index()) {
      throw broken(
          "the state machine stands at entry "
              + machine.index()
              + " but the log begins after entry "
              + compacted.index());
    }
    if (lastTerm() > hardState.term()) {
      throw broken("it ends in term " + lastTerm() + ", after term " + hardState.term());
    }
    return new RecoveredState(hardState, compacted, entries, machine);
  }

  /** Returns the mark of an entry in the log, or of the last entry that was compacted away. */
  public SnapshotMark markAt(long index) {
    if (index == compacted.index()) {
      return compacted;
    }
    if (index < compacted.index() || index > lastIndex()) {
      throw broken(
          "the state machine stands at entry "
              + index
              + " but the log holds "
              + (compacted.index() + 1)
              + " to "
              + lastIndex());
    }
    List<Entry> upTo = entries.subList(0, (int) (index - compacted.index()));
    Membership membership = new MembershipHistory(compacted, upTo, Set.of()).latest();
    return new SnapshotMark(index, upTo.get(upTo.size() - 1).term(), membership);
  }

  /** Returns the term and vote as of the last record, without the checks of {@link #recovered}. */
  public HardState hardState() {
    return hardState;
  }

  /** Returns the compaction mark, without the checks of {@link #recovered}. */
  public SnapshotMark compacted() {
    return compacted;
  }

  /** Returns the entries in the log, without the checks of {@link #recovered}. */
  public List<Entry> entries() {
    return List.copyOf(entries);
  }

  private void termAndVote(HardState next) {
    if (next.term() < hardState.term()) {
      throw broken("term " + next.term() + " comes after term " + hardState.term());
    }
    hardState = next;
  }

  private void append(Entry entry) {
    if (!begun) {
      begun = true;
      base = entry.index() - 1;
    }
    if (entry.index() != lastIndex() + 1) {
      throw broken("entry " + entry.index() + " comes after entry " + lastIndex());
    }
    if (entry.term() < lastTerm()) {
      throw broken("entry " + entry.index() + " goes back to term " + entry.term());
    }
    entries.add(entry);
  }

  /**
   * Replays a truncation. Does nothing if no entry or snapshot mark has been replayed yet, because
   * the log writer has then already deleted the truncated entries.
   */
  private void truncate(long fromIndex) {
    if (!begun) {
      return;
    }
    if (fromIndex <= compacted.index() || fromIndex > lastIndex()) {
      throw broken(
          "its end was cut off from entry "
              + fromIndex
              + " on, but it holds "
              + (compacted.index() + 1)
              + " to "
              + lastIndex());
    }
    long kept = Math.max(0, fromIndex - base - 1);
    entries.subList((int) kept, entries.size()).clear();
    base = Math.min(base, fromIndex - 1);
  }

  private void compact(SnapshotMark mark) {
    if (mark.index() < compacted.index() || (begun && mark.index() > lastIndex())) {
      throw broken(
          "it is compacted to entry "
              + mark.index()
              + ", outside of "
              + compacted.index()
              + " to "
              + lastIndex());
    }
    if (!begun || mark.index() > base) {
      int dropped = (int) Math.min(entries.size(), mark.index() - base);
      entries.subList(0, dropped).clear();
      base = mark.index();
    }
    begun = true;
    compacted = mark;
  }

  private void replace(SnapshotMark mark) {
    if (mark.index() < compacted.index()) {
      throw broken("a snapshot at " + mark.index() + " comes after entry " + compacted.index());
    }
    begun = true;
    entries.clear();
    base = mark.index();
    compacted = mark;
  }

  private long lastIndex() {
    return base + entries.size();
  }

  private long lastTerm() {
    return entries.isEmpty() ? compacted.term() : entries.get(entries.size() - 1).term();
  }

  private static IllegalStateException broken(String what) {
    return new IllegalStateException(
        "the Raft log on disk is damaged: " + what + ". This replica must not take part");
  }
}
