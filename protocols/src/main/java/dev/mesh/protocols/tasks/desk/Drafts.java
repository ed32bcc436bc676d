package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Stamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The log entries of a leader that are not committed yet. Changes are added to the latest entry
 * (the draft) until that entry is full or is proposed to the log.
 */
final class Drafts {
  /** The approximate size at which an entry is full. */
  private static final int MAX_ENTRY_BYTES = 256 * 1024;

  /**
   * The shortest time between two proposals while an entry is uncommitted, so that entries batch
   * more tasks and need fewer syncs. A full entry does not wait.
   */
  private static final long ENTRY_EVERY_NANOS = 4_000_000;

  private static final int MAX_UNDER_WAY = 8;

  /** Runs after a change was committed. */
  @FunctionalInterface
  interface AfterCommit {
    void run(Verdict verdict);
  }

  /**
   * A log entry that is still growing, with one action for each change. The actions run when the
   * entry is committed.
   */
  static final class Draft {
    final LedgerEntry entry;
    private final List<AfterCommit> actions = new ArrayList<>();

    Draft(int expectedBytes) {
      entry = new LedgerEntry(expectedBytes);
    }

    /** Sets the action to run when the most recently added change is committed. */
    void then(AfterCommit action) {
      actions.add(action);
    }
  }

  /** Entries that the log does not have yet, oldest first. */
  private final Deque<Draft> waiting = new ArrayDeque<>();

  /** Entries in the log that are not committed, oldest first. */
  private final Deque<Draft> proposed = new ArrayDeque<>();

  /** The size to reserve for the next entry: a little more than the size of the previous entry. */
  private int usualBytes = 1024;

  /** Returns the entry for the next change. */
  Draft latest() {
    Draft last = waiting.peekLast();
    if (last == null || last.entry.bytes() >= MAX_ENTRY_BYTES) {
      last = new Draft(usualBytes);
      waiting.add(last);
    }
    return last;
  }

  /**
   * Returns whether the next entry should go to the log now, or should first collect more changes.
   */
  boolean isDue(long sinceLastNanos) {
    boolean hasFullEntry = waiting.size() > 1;
    return proposed.isEmpty()
        || (proposed.size() < MAX_UNDER_WAY
            && (hasFullEntry || sinceLastNanos >= ENTRY_EVERY_NANOS));
  }

  boolean isEmpty() {
    return waiting.isEmpty() && proposed.isEmpty();
  }

  /** Returns the next entry for the log, if there is one. */
  Optional<Bytes> take(Stamp now, LedgerId ledger) {
    Draft next = waiting.poll();
    if (next == null) {
      return Optional.empty();
    }
    proposed.add(next);
    Bytes entry = next.entry.toBytes(now, ledger);
    usualBytes = entry.length() + entry.length() / 4;
    return Optional.of(entry);
  }

  /** Puts back the entry that was taken last, because the log has no room for it now. */
  void putBack() {
    waiting.addFirst(proposed.removeLast());
  }

  /** Returns the number of entries in the log that are not committed yet. */
  int proposed() {
    return proposed.size();
  }

  /** Runs the follow-up actions of the oldest proposed entry, which is now committed. */
  void committed(Bytes verdicts) {
    List<AfterCommit> actions = proposed.remove().actions;
    for (int i = 0; i < actions.size(); i++) {
      actions.get(i).run(LedgerEntry.verdict(verdicts, i));
    }
  }
}
