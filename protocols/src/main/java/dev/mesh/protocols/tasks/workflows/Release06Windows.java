package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;

/**
 * The order of signals at level 4. There, {@link SignalWindows} adds them at the end of a history,
 * also during a run, and only some outcomes are kept from overtaking them.
 */
final class Release06Windows {
  /** The most entries that are searched between the start of a call and its outcome. */
  private static final int MAX_SEARCHED = 1_000;

  private Release06Windows() {}

  /** Puts the backlog in front of the new entries, if one of them must not overtake it. */
  static History inOrder(SignalWindows windows, TaskRow before, History history) {
    List<HistoryEntry> all = history.entries();
    int known = all.size();
    while (known > 0 && !before.record().history().has(all.get(known - 1).name())) {
      known--;
    }
    List<HistoryEntry> added = all.subList(known, all.size());
    if (added.stream().noneMatch(it -> mayRace(history, it))) {
      return history;
    }
    List<HistoryEntry> next =
        new ArrayList<>(windows.withAll(before, History.of(all.subList(0, known))).entries());
    next.addAll(added);
    return new History(next, history.awaits(), history.until());
  }

  /**
   * Returns whether an entry is the outcome of a timer or a child beside which the handler has gone
   * on. The time-out of one signal is in no further race.
   */
  private static boolean mayRace(History history, HistoryEntry outcome) {
    String call =
        outcome.kind() == EntryKind.ENDED
            ? EntryKind.ENDED.subjectOf(outcome.name())
            : outcome.name();
    EntryKind kind = EntryKind.of(call);
    int start = history.positionOf(EntryKind.START.entry(call));
    String name = kind.subjectOf(call);
    if (start < 0
        || kind.isTimerOfStep()
        || (name.contains(":") && history.has(EntryKind.FIRST.entry(name)))) {
      return false;
    }
    List<HistoryEntry> since = history.entries().subList(start + 1, history.entries().size());
    return since.size() > MAX_SEARCHED
        || since.stream()
            .anyMatch(it ->
                it.kind().isActOfHandler()
                    && !(kind.isChild() && it.kind().kindOfSubject(it.name()).isChild()));
  }
}
