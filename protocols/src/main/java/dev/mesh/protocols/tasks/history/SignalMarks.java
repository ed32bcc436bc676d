package dev.mesh.protocols.tasks.history;

/** Reads what has become of a signal, which is named by its entry. */
public final class SignalMarks {
  private SignalMarks() {}

  /** Returns whether the handler or one of its listeners has got the signal. */
  public static boolean isTaken(History history, String signal) {
    return history.has(EntryKind.TAKEN.entry(signal))
        || history.has(EntryKind.HEARD.entry(signal))
        || history.has(EntryKind.REJECTED.entry(signal));
  }

  public static boolean isAside(History history, String signal) {
    return history.has(EntryKind.ASIDE.entry(signal));
  }

  /** Returns whether a run can still take the signal. */
  public static boolean isWaiting(History history, String signal) {
    return !isTaken(history, signal) && !isAside(history, signal);
  }

  /** Returns whether an entry is a signal that neither a handler nor an operator has dealt with. */
  public static boolean isUnread(History history, HistoryEntry entry) {
    return EntryKind.PARKED.matches(entry.name())
        || (entry.isSignal()
            && !isTaken(history, entry.name())
            && !history.has(EntryKind.CLEARED.entry(entry.name())));
  }
}
