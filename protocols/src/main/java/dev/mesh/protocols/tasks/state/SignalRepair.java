package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.QueuedSignals;
import dev.mesh.protocols.tasks.history.Requests;
import dev.mesh.protocols.tasks.history.SetAside;
import dev.mesh.protocols.tasks.history.SignalMarks;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/**
 * The drop or the redelivery of an unread signal. Changes nothing.
 *
 * <table>
 *   <caption>The effects of a redelivery</caption>
 *   <tr><th>the task</th><th>the signal</th><th>effect</th></tr>
 *   <tr><td>is open or has failed</td><td>is set aside</td><td>it goes to the end of the queue</td></tr>
 *   <tr><td>is open</td><td>waits</td><td>it keeps its place, and the handler runs</td></tr>
 *   <tr><td>has given its id to a later one</td><td>either</td><td>it goes to that task</td></tr>
 * </table>
 */
record SignalRepair(LedgerState state, TaskRecord task, boolean isDrop, HistoryEntry signal) {
  /** Returns empty if the task has no such signal. */
  static Optional<SignalRepair> of(LedgerState state, TaskRecord task, Repair repair) {
    String name = repair.entry();
    boolean isEntry =
        EntryKind.SIGNAL.matches(name)
            || (EntryKind.PARKED.matches(name) && task.history().has(name));
    return task.history()
        .find(isEntry ? name : EntryKind.SIGNAL.entry(name))
        .map(it -> new SignalRepair(state, task, repair.action() == Repair.Action.DROP_SIGNAL, it));
  }

  private SetAside.Label label() {
    return SetAside.Label.of(task.history(), signal.name());
  }

  /** Returns whether the signal is still in the queue of a task that can take it. */
  boolean isQueued() {
    return label().reason().isEmpty() && (task.isOpen() || task.isFailedOrStuck());
  }

  /** Tells the signal from the next one, which may get its name. */
  String identity() {
    return sent().orElse("") + signal.at();
  }

  Optional<String> sent() {
    return label().sent().map(HistoryEntry::name);
  }

  /** Returns the id of the task that goes on. */
  String receiver() {
    return task.history()
        .find(EntryKind.KEPT_FROM)
        .map(it -> it.result().asUtf8())
        .orElse(task.id());
  }

  /** Says why the repair is not possible, as the rest of a sentence about the task. */
  Optional<String> obstacle() {
    if (SignalMarks.isTaken(task.history(), signal.name())) {
      return Optional.of(
          (isDrop
                  ? "has taken '%s' already; to undo that, pause its kind, run the task again from that signal, and drop the signal then"
                  : "has taken '%s' already; to repeat that, run the task again from that signal")
              .formatted(signal.name()));
    } else if (!SignalMarks.isUnread(task.history(), signal)) {
      return Optional.of(
          "has had '%s' dropped or delivered again already; name one of its unread signals"
              .formatted(signal.name()));
    }
    return isDrop
        ? Optional.empty()
        : obstacleToRedelivery().map(it -> it.formatted(signal.name(), receiver()));
  }

  private Optional<String> obstacleToRedelivery() {
    Optional<TaskRow> next =
        state.find(receiver()).filter(it -> it.kind().equals(task.content().readKind()));
    boolean isOwn = receiver().equals(task.id());
    if (!state.has(Behaviour.MAILBOX)) {
      return Optional.of("is in a ledger that has yet to reach level 4; try again in a moment");
    } else if (next.filter(it -> it.record().isHeld()).isPresent()) {
      return Optional.of(
          "cannot deliver '%s' again while '%s' is running, because that would stop its steps; try again when it waits, or pause its kind first");
    } else if (isQueued()) {
      return Optional.of("has failed, and '%s' still waits for it; retry the task")
          .filter(any -> task.isFailedOrStuck());
    } else if (next.isEmpty()) {
      return Optional.of(
          "has ended, and no open task has the id '%2$s'; start one with a signal, or run the task again, and deliver '%1$s' then");
    } else if (!isOwn && wasHandedOn(next.get().record())) {
      return Optional.of("has handed '%s' on, or its sender has repeated it; look at task '%s'");
    }
    return Optional.of(
            "cannot queue '%s' again, because the history of '%s' is full; wait until it has continued as new")
        .filter(any -> !state.signals.hasRoom(next.get().record().history(), asPost()));
  }

  /** A run that a repair has discarded lists no unread signals, because the next run has them. */
  private boolean wasHandedOn(TaskRecord next) {
    return !task.history().has(EntryKind.UNREAD)
        || task.history().has(EntryKind.CLEANUP)
        || sent()
            .filter(it ->
                StartingSignals.unusedIds(task.history()).contains(it)
                    && state.signals.knows(next, it))
            .isPresent();
  }

  /** Returns the history of the task without the signal among its unread ones. */
  History rest() {
    if (isQueued()) {
      return isDrop ? QueuedSignals.without(task.history(), signal.name()) : task.history();
    }
    return SetAside.cleared(task.history(), signal.name(), state.entry.wall());
  }

  /** Returns the signal as its sender would send it now. */
  Change.Post asPost() {
    return new Change.Post(
        receiver(),
        HistoryEntry.signal(
            EntryNames.signalOf(signal.name()), state.entry.wall(), signal.result()),
        sent().map(EntryNames::signalIdOf),
        label().sent().map(Requests::headersIn).orElse(Headers.NONE),
        label().sent().filter(StartingSignals::mayStart).flatMap(any -> nextTask()));
  }

  /** A task that has had only one such signal has stored no next task, so it passes none on. */
  private Optional<TaskContent> nextTask() {
    return state.find(receiver()).flatMap(it -> StartingSignals.nextTask(it.record().history()));
  }
}
