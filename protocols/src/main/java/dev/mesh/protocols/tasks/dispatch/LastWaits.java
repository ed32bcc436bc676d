package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.SignalMarks;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets a listener hear each signal that is accepted beside the last step of its handler. A signal
 * can come between the run's last read and its end, so the leader closes that gap:
 *
 * <table>
 *   <caption>From the end of a step to the end of its task</caption>
 *   <tr><th>event</th><th>effect</th></tr>
 *   <tr><td>the last working step ends while signals are awaited</td><td>new signals are held, without an answer</td></tr>
 *   <tr><td>the run completes, and has missed a signal</td><td>only the steps count, and the task runs once more</td></tr>
 *   <tr><td>the task starts a step, waits or ends; or the time is over</td><td>the held signals go on, in their order</td></tr>
 * </table>
 *
 * <p>Nothing of this is stored. If the leader changes, a missed signal is listed as unread.
 */
public final class LastWaits {
  private static final long HOLD_MILLIS = 2_000;

  /** The bound for the held calls of all tasks. */
  private static final int MAX_HELD_BYTES = 16 << 20;

  private static final Pattern DRAWN_VALUE = Pattern.compile("mesh[.](now|uuid|random)[.][0-9]+");

  /** The time between the end of a wait and the next thing that its handler does. */
  private static final class Gap {
    final long untilMillis;
    final List<Runnable> held = new ArrayList<>();
    int bytes;

    /** The names of the signals that the run may have missed; empty once that is checked. */
    List<String> names;

    Gap(List<String> names, long untilMillis) {
      this.names = names;
      this.untilMillis = untilMillis;
    }
  }

  private final Map<String, Gap> gaps = new LinkedHashMap<>();
  private int heldBytes;

  // ---- reports

  /** Learns from a report of an exact run, before its history gets that report. */
  void follow(History history, Result report, long nowMillis) {
    if (report.outcome() != Outcome.STEP && report.outcome() != Outcome.SUCCESS) {
      return;
    }
    List<WaitNote> notes = notesOf(history, report);
    List<String> names = signalsIn(notes, report);
    if (names.isEmpty() && !gaps.containsKey(report.id())) {
      return;
    }
    List<String> steps =
        notes.stream().flatMap(it -> it.working().stream()).filter(it -> !history.has(it)).toList();
    if (!entriesOf(report).containsAll(steps)) {
      release(report.id());
    } else if (!steps.isEmpty()) {
      gaps.putIfAbsent(report.id(), new Gap(names, nowMillis + HOLD_MILLIS));
    }
  }

  private static List<WaitNote> notesOf(History history, Result report) {
    List<WaitNote> notes = new ArrayList<>();
    history.find(EntryKind.NOTE).ifPresent(it -> notes.add(WaitNote.fromBytes(it.result())));
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.Store it && it.kind() == EntryKind.NOTE) {
        notes.add(WaitNote.fromBytes(it.value()));
      }
    }
    return notes;
  }

  private static List<String> signalsIn(List<WaitNote> notes, Result report) {
    return Stream.concat(
            notes.stream().flatMap(it -> it.awaited().stream()),
            report.commands().stream()
                .map(StepCommand::name)
                .filter(EntryKind.HEARD::matches)
                .map(EntryKind.HEARD::subjectOf))
        .filter(EntryKind.SIGNAL::matches)
        .map(EntryNames::signalOf)
        .distinct()
        .toList();
  }

  private static Set<String> entriesOf(Result report) {
    return report.commands().stream().map(StepCommand::entry).collect(Collectors.toSet());
  }

  /** Returns whether a report completes its task in a gap. A decided race keeps its winner. */
  boolean needsCheck(Result report) {
    Gap gap = gaps.get(report.id());
    return gap != null
        && !gap.names.isEmpty()
        && report.outcome() == Outcome.SUCCESS
        && report.commands().stream().noneMatch(it -> it.kind() == EntryKind.FIRST);
  }

  /**
   * Returns a signal that the run has missed, at most once for each gap. The history must have all
   * accepted signals.
   */
  Optional<String> takeMissed(History history, Result report) {
    if (!needsCheck(report)) {
      return Optional.empty();
    }
    Gap gap = gaps.get(report.id());
    List<String> names = gap.names;
    gap.names = List.of();
    Set<String> entries = entriesOf(report);
    return names.stream()
        .map(it -> EntryNames.signal(it, QueuedSignals.count(history, it)))
        .filter(it -> history.has(it) && SignalMarks.isWaiting(history, it))
        .filter(it ->
            Stream.of(EntryKind.HEARD, EntryKind.TAKEN, EntryKind.ASIDE)
                .noneMatch(mark -> entries.contains(mark.entry(it))))
        .findFirst();
  }

  /**
   * Returns what stays of a run that has missed a signal. A value of {@code now} would rest on
   * calls that do not stay.
   */
  static List<StepCommand> finishedWork(History history, Result report) {
    return new WindowCheck(history, report)
        .finishedWork().commands().stream()
            .filter(it -> !DRAWN_VALUE.matcher(it.name()).matches())
            .toList();
  }

  // ---- signals

  /**
   * Holds the call of a sender while its task is in a gap, and returns whether it does.
   *
   * @param again handles the call later
   */
  public boolean hold(String id, int bytes, Runnable again) {
    Gap gap = gaps.get(id);
    int weight = bytes + LedgerBounds.TOUCH_BYTES;
    if (gap == null || heldBytes + weight > MAX_HELD_BYTES) {
      release(id);
      return false;
    }
    gap.held.add(again);
    gap.bytes += weight;
    heldBytes += weight;
    return true;
  }

  /** Ends the gap of a task, if it has one. */
  public void release(String id) {
    Gap gap = gaps.remove(id);
    if (gap != null) {
      heldBytes -= gap.bytes;
      gap.held.forEach(Runnable::run);
    }
  }

  /** Ends the gaps whose time is over. */
  public void tick(long nowMillis) {
    gaps.entrySet().stream()
        .takeWhile(it -> it.getValue().untilMillis <= nowMillis)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::release);
  }

  public boolean isEmpty() {
    return gaps.isEmpty();
  }
}
