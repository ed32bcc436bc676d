package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.Cut;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StartingSignals;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Followers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Carries out an operator's repair as the {@link RepairPlanner} plans it, and notes it in the
 * task's attempts.
 */
final class Repairs {
  private final LedgerState state;
  private final CurrentEntry entry;
  private final LedgerRules rules;

  Repairs(LedgerState state, LedgerRules rules) {
    this.state = state;
    this.entry = state.entry;
    this.rules = rules;
  }

  Verdict apply(Change.RepairTask change) {
    String id = change.id();
    Repair repair = change.repair();
    if (state.isSealed(change.call())) {
      return Verdict.EXISTS;
    }
    RepairPlanner.Planned planned;
    try {
      planned = RepairPlanner.plan(state, id, repair);
    } catch (RepairPlanner.Refusal e) {
      return Verdict.STALE;
    }
    state.seals.add(change.call());
    // The run of a copied task goes on, so its entries must keep their positions.
    boolean goesOn = repair.action() == Repair.Action.COPY && entry.has(Behaviour.SIGNALS_IN_PLACE);
    Stream.of(id, planned.plan().task())
        .distinct()
        .filter(any -> !goesOn)
        .forEach(it -> state.find(it).ifPresent(state.windows::withoutBacklog));
    String from =
        " from "
            + (repair.entry().isEmpty() ? "its beginning" : "'" + repair.entry() + "'")
            + " by "
            + repair.by();
    switch (repair.action()) {
      case DELETE -> new RetentionRules(state).delete(id);
      case DROP_SIGNAL, REDELIVER -> repairSignal(id, repair);
      case TERMINATE -> new Terminations(state).begin(id, repair.by(), rules);
      case SUPPLY, SUPPLY_FAILURE -> supply(id, repair);
      case COPY -> copy(id, planned, from);
      case RERUN -> rerun(id, planned, "run again" + from);
    }
    for (String child : planned.failed()) {
      TaskRow row = state.find(child).orElseThrow();
      state.tasks.replaceKept(row, state.children.handled(row, id));
    }
    if (repair.action() != Repair.Action.DELETE && repair.action() != Repair.Action.TERMINATE) {
      rules.warn(planned.plan().task(), planned.plan().warnings());
    }
    return Verdict.DONE;
  }

  private TaskRow noted(TaskRow task, String text) {
    return task.with(task.record().remarked(entry.wall(), text));
  }

  /**
   * Returns a task whose latest run can add nothing any more, because that run knows another
   * history.
   */
  private TaskRow fenced(TaskRow task) {
    TaskRecord record = task.record();
    Optional<Award> run = record.award().filter(it -> record.accepts(it.token()));
    if (run.isEmpty()) {
      return task.fit();
    }
    Tries tries =
        record.isHeld()
            ? record
                .tries()
                .with(0, 0, 0, run.get().note(entry.wall(), "a repair has stopped the run"))
            : record.tries();
    return task.with(record.waiting(Award.State.SUSPENDED, tries)).fit();
  }

  private void repairSignal(String id, Repair repair) {
    SignalRepair signal =
        SignalRepair.of(state, state.kept.findWhole(id).orElseThrow(), repair).orElseThrow();
    TaskRow task = state.find(signal.receiver()).orElseThrow();
    boolean isOwn = task.id().equals(id);
    TaskRow next = isOwn ? fenced(task).with(signal.rest()) : fenced(task);
    if (!signal.isDrop()) {
      next = next.informed(it -> redelivered(task, it, signal), entry.stamp());
    }
    if (!task.record().isOpen()) {
      next = next.with(recounted(task, next.record().history()));
    }
    String note =
        "'"
            + repair.entry()
            + (isOwn ? "" : "' of task '" + id)
            + (signal.isDrop() ? "' was dropped by " : "' was delivered again by ")
            + repair.by();
    state.tasks.replaceKept(task, noted(next, note));
    if (!isOwn) {
      state.kept.amend(id, any -> recounted(task, signal.rest()));
    }
  }

  private History recounted(TaskRow task, History history) {
    return state.signals.withUnread(task.kind(), Unread.removedFrom(history));
  }

  /** Ends the handler's wait, too, because its present code may wait for other signals. */
  private History redelivered(TaskRow task, History history, SignalRepair signal) {
    History woken = History.of(state.workflows.noted(history).entries());
    if (signal.isQueued()) {
      return woken;
    }
    signal.sent().ifPresent(it -> state.attachments.replies().clear(task, it));
    return state.signals.withSignal(
        task,
        signal.sent().map(it -> StartingSignals.withoutId(woken, it)).orElse(woken),
        signal.asPost());
  }

  private void supply(String id, Repair repair) {
    state
        .find(id)
        .filter(it -> it.record().isFailedOrStuck())
        .ifPresent(it -> rules.reopen(new Change.Reopen(id)));
    TaskRow task = state.find(id).orElseThrow();
    TaskRow next =
        fenced(task).informed(it -> new Supply(it, repair).stored(entry.wall()), entry.stamp());
    state.tasks.replace(
        task,
        noted(
            next, "the outcome of '%s' was supplied by %s".formatted(repair.entry(), repair.by())));
  }

  private void copy(String id, RepairPlanner.Planned planned, String from) {
    String copy = planned.plan().task();
    TaskContent content = state.kept.findWhole(id).orElseThrow().content();
    TaskRow task =
        withoutAddedTags(state.tasks.newTask(copy, content))
            .with(planned.cut().history().without(EntryKind.HANDLED));
    state.tasks.enter(
        noted(state.workflows.retried(task), "copied from task '" + id + "' to run" + from));
    state.shared.acquire(task, state.shared);
    state
        .find(id)
        .ifPresent(it ->
            state.tasks.replaceKept(
                it, noted(copiedTo(it, copy), "copied to task '" + copy + "' to run" + from)));
  }

  private boolean isCareful() {
    return entry.has(Behaviour.CAREFUL_REPAIRS);
  }

  /** The next run sets the tags again that belong to the calls before the cut. */
  private TaskRow withoutAddedTags(TaskRow task) {
    return isCareful() ? task.with(Tags.of(task.spec().tags().given())) : task;
  }

  private TaskRow copiedTo(TaskRow task, String copy) {
    HistoryEntry mark = new HistoryEntry(EntryKind.COPIED_TO, entry.wall(), Bytes.utf8(copy));
    return isCareful() ? task.with(task.record().history().replacing(mark)) : task;
  }

  private void rerun(String id, RepairPlanner.Planned planned, String note) {
    TaskRecord old = state.kept.findWhole(id).orElseThrow();
    Optional<Followers.Notification> notification =
        isCareful() && !old.isOpen() ? state.followers.notificationOf(old) : Optional.empty();
    // Without its tags, the discarded run passes for the task in no search.
    List<String> notes = new ArrayList<>();
    if (isCareful() && old.award().isPresent()) {
      String kept =
          state.kept.keepEarlier(
              old.with(Tags.NONE)
                  .withData(old.content().payload(), old.history().without(EntryKind.UNREAD)));
      notes.add("the earlier run is kept as '%s'".formatted(kept));
    }
    notes.add(note);
    if (old.isFailedOrStuck()) {
      rules.reopen(state.children.settled(state.find(id).orElseThrow()));
    } else if (!old.isOpen()) {
      restart(old);
    }
    cut(id, planned.cut(), notes);
    if (isCareful()) {
      notification.ifPresent(it -> state.followers.notifyAgain(id, it));
      state.holds.awaitEarlierRun(
          id,
          old.award().filter(any -> old.isHeld()).map(Award::token),
          Stream.concat(planned.cut().orphans().stream(), planned.compensating().stream())
              .toList());
    }
  }

  /** A task that had failed before its turn has got its key only after the cut was planned. */
  private History withKeyOf(TaskRow task, History cut) {
    return task.record()
        .history()
        .find(EntryKind.KEY)
        .filter(any -> entry.has(Behaviour.KEY_STATE_IN_RERUN))
        .map(cut::with)
        .orElse(cut);
  }

  private void cut(String id, Cut cut, List<String> notes) {
    TaskRow task = state.find(id).orElseThrow();
    TaskRow next = withoutAddedTags(fenced(task)).with(withKeyOf(task, cut.history()));
    next = next.with(withStopOfHistory(next.record()));
    if (task.record().award().isPresent()) { // a clean-up that has not run keeps its start time
      next = next.with(next.record().with(next.record().tries().reset()));
    }
    // As after a fresh start, the children so far are not those of the next run, and a cancel needs
    // a clean-up.
    next = task.record().history().hasBegun() ? next.continued() : next;
    next = state.workflows.retried(next);
    next =
        next.with(
            state.workflows.seeded(next.record(), task.record().seed().rerun(id, entry.wall())));
    for (String note : notes) {
      next = noted(next, note);
    }
    state.tasks.replace(task, next);
    state.earlyStops.followRerun(id, task.record().history(), cut.history());
    for (String orphan : cut.orphans()) {
      TaskRow child = state.find(orphan).orElseThrow();
      state.tasks.replace(
          child,
          child.ownedBy(new TaskRow.Owner(id, child.ties().owner().orElseThrow().step(), true)));
    }
    state
        .attachments
        .chunksOf(id, task.kind())
        .ifPresent(it ->
            it.rerun(
                cut.again(),
                step ->
                    cut.history().has(step) || cut.history().has(EntryKind.FAILED.entry(step))));
  }

  /** Returns a task that is stopping exactly if its history has its own cancel. */
  private TaskRecord withStopOfHistory(TaskRecord task) {
    boolean isStopped =
        entry.has(Behaviour.ENDINGS) && task.history().has(EntryKind.CANCEL) && !task.isCleanup();
    TaskRecord.Stop cancel = new TaskRecord.Stop(TaskRecord.End.cancelledBy("", entry.wall()), 0);
    return isStopped == task.isStopping()
        ? task
        : task.withStop(Optional.of(cancel).filter(any -> isStopped));
  }

  /** Opens a task that has ended without failing. It keeps its streams. */
  private void restart(TaskRecord ended) {
    TaskRecord again = ended.restarted(state.order, entry.wall());
    TaskRow task = TaskRow.of(state.workflows.following(ended, again), entry.steady());
    if (state.ended.isKept(
        state.ended.pageOf(ended.id()))) { // otherwise its group may have begun again
      state.groups.update(task, 0, it -> it.plusEnded(ended.end().orElseThrow().status(), -1));
    }
    state.kept.delete(ended.id(), /* keepsStreams= */ true);
    state.tasks.enter(task);
    state.attachments.moveStreams(task);
  }
}
