package dev.mesh.protocols.tasks.history;

import java.util.List;
import java.util.Optional;

/**
 * The repeats of a signal without an id that come before any worker has said whether the kind is
 * exact. An exact task must get them, and any other task must not. So they stay hidden until the
 * handler's first report shows which it is.
 */
public final class EarlySignals {
  /** These signals take at most one of so many parts of the room of a history. */
  private static final int PARTS = 4;

  private EarlySignals() {}

  /**
   * Returns the history with a hidden signal; empty if it has begun, has that signal, or has no
   * room.
   */
  public static Optional<History> hide(
      History history, HistoryEntry sent, HistoryEntry signal, LedgerBounds bounds) {
    String hiddenId = EntryKind.EARLY.entry(sent.name());
    if (history.hasBegun()
        || history.has(hiddenId)
        || history.entries().size() + 2 > bounds.historyEntries() / PARTS
        || history.bytes() + sent.bytes() + signal.bytes() > bounds.historyBytes() / PARTS) {
      return Optional.empty();
    }
    String hiddenSignal = EntryKind.EARLY.entry(signal.name() + ":" + history.entries().size());
    return Optional.of(history.plus(renamed(sent, hiddenId)).plus(renamed(signal, hiddenSignal)));
  }

  /** Returns whether a history has the hidden signal whose id is the entry {@code sent}. */
  public static boolean has(History history, String sent) {
    return history.has(EntryKind.EARLY.entry(sent));
  }

  /** Returns whether these commands are the first to show that hidden signals count. */
  public static boolean areDue(History history, List<StepCommand> commands) {
    return !history.hasBegun()
        && history.hasSignals()
        && commands.contains(StepCommand.Store.EXACT)
        && history.entries().stream()
            .filter(EarlySignals::isHidden)
            .map(EarlySignals::revealed)
            .anyMatch(it -> !it.isSignal() && !history.has(it.name()));
  }

  /**
   * Returns the history with each hidden signal queued where it has come. No run may work on it.
   */
  public static History queuedInPlace(History history) {
    return History.of(
        QueuedSignals.renumbered(history.map(it -> isHidden(it) ? revealed(it) : it).entries()));
  }

  /** Returns the history with the hidden signals queued at its end, so that a run can read on. */
  public static History queuedAtEnd(History history) {
    History next = history;
    for (HistoryEntry it : history.entries()) {
      if (isHidden(it)) {
        HistoryEntry entry = revealed(it);
        next = next.plus(entry.isSignal() ? QueuedSignals.asNext(next, entry) : entry);
      }
    }
    return next;
  }

  private static boolean isHidden(HistoryEntry entry) {
    return EntryKind.EARLY.matches(entry.name());
  }

  private static HistoryEntry revealed(HistoryEntry hidden) {
    return renamed(hidden, EntryKind.EARLY.subjectOf(hidden.name()));
  }

  private static HistoryEntry renamed(HistoryEntry entry, String name) {
    return new HistoryEntry(name, entry.at(), entry.result());
  }
}
