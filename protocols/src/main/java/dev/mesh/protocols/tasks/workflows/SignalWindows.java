package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Arrivals;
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
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Keeps a long queue of signals out of the history, so that a fresh start does not copy it. The
 * history has the oldest signals, the <i>window</i>, and the others are in a {@link SignalBacklog}.
 * A handler cannot tell: each signal enters the history where it has {@link Arrivals arrived}, and
 * the leader's {@code WindowCheck} lets no run act on the end of its window. A run relies on the
 * positions that it has read, so a window changes only between runs.
 *
 * <table>
 *   <caption>The moves of signals</caption>
 *   <tr><th>event</th><th>move</th></tr>
 *   <tr><td>a fresh start, a next task</td><td>the window is {@link #fitted}</td></tr>
 *   <tr><td>a new signal</td><td>to the end of the backlog, if that has its name</td></tr>
 *   <tr><td>a run ends, and the window {@link #runsLow}</td><td>it doubles</td></tr>
 *   <tr><td>the leader stops a run</td><td>the window is {@link #widened}</td></tr>
 *   <tr><td>a repair, a restore, an end without a next task</td><td>all go into the history</td></tr>
 * </table>
 *
 * <p>So only an open task has a backlog, and its history has a waiting signal of each name in it.
 */
public final class SignalWindows {
  private static final int MIN_WINDOW = 32;

  /**
   * So many fresh starts keep the whole queue after a run has needed it. Moving the queue out and
   * in again costs several times as much as copying it. No result depends on this number.
   */
  private static final int WHOLE_STARTS = 16;

  /** The most names in a backlog, which bounds the work for each change of its task. */
  private static final int MAX_NAMES = 100;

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
    int starts =
        last.find(EntryKind.WHOLE_QUEUE)
            .map(it -> Integer.parseInt(it.result().asUtf8()))
            .orElse(0);
    return starts > 0 ? keptWhole(fresh, starts - 1) : withWindow(task, last, fresh);
  }

  private static History keptWhole(History history, int starts) {
    return history.replacing(
        new HistoryEntry(EntryKind.WHOLE_QUEUE, 0, Bytes.utf8(Integer.toString(starts))));
  }

  private History withWindow(TaskRow task, History last, History fresh) {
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
    if (SignalBacklog.of(after.record().history()).isEmpty()) {
      return after;
    } else if (!entry.has(Behaviour.SIGNALS_IN_PLACE)) {
      return after.informed(
          it -> filled(after, Release06Windows.inOrder(this, before, it)), entry.stamp());
    }
    return after.record().acceptsReports()
        ? after
        : after.informed(it -> filled(after, it), entry.stamp());
  }

  private History filled(TaskRow task, History history) {
    History next = history;
    while (runsLow(next)) {
      next = doubled(task, next);
    }
    return next;
  }

  private History doubled(TaskRow task, History history) {
    return rows.moveIn(task, history, Math.max(MIN_WINDOW, signalsIn(history).length));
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
        || awaited.anyMatch(it ->
            EntryKind.SIGNAL.matches(it)
                && !history.has(it)
                && names.contains(EntryNames.signalOf(it)));
  }

  /** Returns a task's history with a window that has a signal, or without one all signals. */
  public History widened(TaskRow task, Optional<String> signal) {
    History history = task.record().history();
    if (signal.isEmpty()) {
      return keptWhole(withAll(task, history), WHOLE_STARTS);
    }
    while (!history.has(signal.get()) && SignalBacklog.of(history).mayHave(signal.get())) {
      history = doubled(task, history);
    }
    entry.charge(history.bytes());
    return history;
  }

  /** Returns a history with all signals. Its task must get it in the same change. */
  History withAll(TaskRow task, History history) {
    entry.charge(SignalBacklog.of(history).bytes());
    return rows.moveIn(task, history, Integer.MAX_VALUE);
  }

  /** Stores a task with all signals in its history, and returns it. Its run must then end. */
  public TaskRow withoutBacklog(TaskRow task) {
    if (SignalBacklog.of(task.record().history()).isEmpty()) {
      return task;
    }
    tasks.replace(task, task.with(withAll(task, task.record().history())));
    return tasks.find(task.id()).orElseThrow();
  }
}
