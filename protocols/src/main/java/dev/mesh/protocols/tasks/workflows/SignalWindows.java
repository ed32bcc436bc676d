package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.history.SignalMarks;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.BacklogRows;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Keeps a long queue of signals out of the history, so that a fresh start does not copy it. The
 * history has the oldest signals, the <i>window</i>, and the others are in a {@link SignalBacklog}.
 * For a handler of any release, those arrive later and in their order.
 *
 * <table>
 *   <caption>The moves of signals</caption>
 *   <tr><th>event</th><th>move</th></tr>
 *   <tr><td>a fresh start, a next task</td><td>the window is {@link #fitted}</td></tr>
 *   <tr><td>a new signal</td><td>to the end of the backlog, if there is one</td></tr>
 *   <tr><td>the window {@link #runsLow}</td><td>it doubles</td></tr>
 *   <tr><td>an outcome that {@link #mayRace} with signals</td><td>all go in front of it</td></tr>
 *   <tr><td>a repair, a restore, an end without a next task</td><td>all go into the history</td></tr>
 * </table>
 *
 * <p>So only an open task has a backlog, and its history has a waiting signal of each name in it.
 */
public final class SignalWindows {
  private static final int MIN_WINDOW = 32;

  /** The most names in a backlog, which bounds the work for each change of its task. */
  private static final int MAX_NAMES = 100;

  /** The most entries that are searched between the start of a call and its outcome. */
  private static final int MAX_SEARCHED = 1_000;

  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final BacklogRows rows;

  SignalWindows(CurrentEntry entry, TaskStore tasks, BacklogRows rows) {
    this.entry = entry;
    this.tasks = tasks;
    this.rows = rows;
  }

  private static int[] signalsIn(History history) {
    return IntStream.range(0, history.entries().size())
        .filter(it -> history.entries().get(it).isSignal())
        .toArray();
  }

  /**
   * Returns a fresh history with a window for more than twice the signals that the last has used.
   */
  History fitted(TaskRow task, History last, History fresh) {
    if (!entry.has(Behaviour.SIGNAL_BACKLOGS)) {
      return fresh;
    }
    int[] signals = signalsIn(fresh);
    int window = MIN_WINDOW + 2 * (signalsIn(last).length - signals.length);
    int kept = window;
    Set<String> names = new LinkedHashSet<>();
    for (int i = 0; i < signals.length; i++) {
      if (names.add(EntryNames.signalOf(fresh.entries().get(signals[i]).name()))
          || !Requests.isPairAt(fresh, signals[i] - 1)) {
        kept = Math.max(kept, i + 1);
      }
    }
    return filled(
        task,
        signals.length > 2 * kept && names.size() <= MAX_NAMES
            ? rows.moveOut(task, fresh, signals[kept])
            : rows.moveIn(task, fresh, window - signals.length));
  }

  /** Returns a changed task with the signals that its handler may need next. */
  public TaskRow follow(TaskRow before, TaskRow after) {
    return SignalBacklog.of(after.record().history()).isEmpty()
        ? after
        : after.informed(it -> filled(after, inOrder(before, it)), entry.stamp());
  }

  private History filled(TaskRow task, History history) {
    History next = history;
    while (runsLow(next)) {
      next = rows.moveIn(task, next, Math.max(MIN_WINDOW, signalsIn(next).length));
    }
    return next;
  }

  /**
   * Returns whether the handler has used most signals of a name, or waits for one of the backlog.
   */
  private static boolean runsLow(History history) {
    Set<String> names = SignalBacklog.of(history).counts().keySet();
    Stream<String> awaited =
        Stream.concat(
            history.awaits().stream().flatMap(it -> it.entries().stream()),
            history.find(EntryKind.NOTE).stream()
                .flatMap(it -> WaitNote.fromBytes(it.result()).awaited().stream()));
    return names.size() > MAX_NAMES
        || names.stream()
            .map(it -> EntryNames.signal(it, QueuedSignals.count(history, it) / 2 + 1))
            .anyMatch(it -> !history.has(it) || !SignalMarks.isWaiting(history, it))
        || awaited.anyMatch(
            it ->
                EntryKind.SIGNAL.matches(it)
                    && !history.has(it)
                    && names.contains(EntryNames.signalOf(it)));
  }

  /** Puts the backlog in front of the new entries, if one of them must not overtake it. */
  private History inOrder(TaskRow before, History history) {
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
        new ArrayList<>(withAll(before, History.of(all.subList(0, known))).entries());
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
            .anyMatch(
                it ->
                    it.kind().isActOfHandler()
                        && !(kind.isChild() && it.kind().kindOfSubject(it.name()).isChild()));
  }

  /** Returns a history with all signals. Its task must get it in the same change. */
  History withAll(TaskRow task, History history) {
    entry.charge(SignalBacklog.of(history).bytes());
    return rows.moveIn(task, history, Integer.MAX_VALUE);
  }

  /** Stores a task with all signals in its history, and returns it. */
  public TaskRow withoutBacklog(TaskRow task) {
    if (SignalBacklog.of(task.record().history()).isEmpty()) {
      return task;
    }
    tasks.replace(task, task.with(withAll(task, task.record().history())));
    return tasks.find(task.id()).orElseThrow();
  }
}
