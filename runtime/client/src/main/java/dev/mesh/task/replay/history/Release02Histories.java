package dev.mesh.task.replay.history;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;

/**
 * Replays the histories of release 0.2 (data format 4). These lack the starts of timers and
 * children, the marks of signals, and the failures that their handlers have caught.
 */
public final class Release02Histories {
  private Release02Histories() {}

  /** Returns whether each signal's mark stands where the handler has gone on from that signal. */
  static boolean hasMarksInPlace(RunHistory history) {
    return !history.has(EntryKind.UPGRADED);
  }

  /**
   * Returns whether the ledger has made an entry from an old wait or an old failed child. That
   * release had no such entry, so a handler could run a step before it again, or pass it by.
   */
  static boolean isMadeUp(RunHistory history, String name) {
    if (!history.has(EntryKind.UPGRADED)) {
      return false;
    }
    String start = EntryKind.START.matches(name) ? name : EntryKind.START.entry(name);
    return EntryKind.START.kindOfSubject(start) == EntryKind.RUN
        ? history
            .find(start)
            .filter(it -> !ChildChecks.hasPayload(Started.Child.of(it.value())))
            .isPresent()
        : EntryKind.SLEEP.matches(name) && !history.has(start);
  }

  /**
   * Returns whether a call without an outcome may be one whose failure an old run has caught,
   * because the handler has yet to come across later entries of that run.
   */
  public static boolean mayLackFailure(RunHistory history) {
    return history
        .find(EntryKind.UPGRADED)
        .filter(it -> history.hasUnreplayedBefore(it.position()))
        .isPresent();
  }
}
