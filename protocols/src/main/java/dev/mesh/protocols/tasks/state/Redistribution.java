package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ended.IdMarks;
import dev.mesh.protocols.tasks.history.SignalBacklog;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Waits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Fills one of several new ledgers with its share of the tasks of other ledgers. Everything between
 * ledgers (watches, tickets, letters) is made again from the tasks, so the old ledgers need not be
 * from the same instant. Held tasks wait again, because their workers belong to the old mesh.
 *
 * <p>Rows are copied one by one, and stored in lots. So the heap needs little more than the indexes
 * of the pages, which peers have too. Collect nothing for each task here.
 */
public final class Redistribution {
  private record OldPage(LedgerState ledger, int number, long lastEnd, IdMarks archived) {}

  private final List<LedgerState> sources;
  private final LedgerState state;
  private final LedgerId ledger;
  private final LedgerImport target;

  /**
   * @param state the state of a new ledger, which must be empty
   * @param checkpoint stores that state, and returns when it is written
   */
  public Redistribution(
      List<LedgerState> sources, LedgerState state, LedgerId ledger, Runnable checkpoint) {
    this.sources = sources;
    this.state = state;
    this.ledger = ledger;
    this.target = new LedgerImport(state, checkpoint);
  }

  /** Copies the tasks. All new fencing tokens are higher than the old ones and {@code floor}. */
  public void run(long floor) {
    target.begin(
        greatest(it -> it.order),
        Math.max(floor, greatest(it -> it.token)),
        greatest(it -> it.stamp().wall()),
        sources.stream().flatMap(it -> it.paused.stream()).toList());
    state.entry.begin(state.stamp(), ledger);
    state.raiseLevel((int) greatest(LedgerState::level));
    state.raiseNumbers(floor);
    sources.forEach(it -> state.limitKeys().copy(it.limitKeys()));
    sources.forEach(it -> state.compat.copy(it.compat));
    sources.forEach(it -> state.teams.copy(it.teams));
    sources.forEach(it -> state.exactKinds.copy(it.exactKinds));
    sources.forEach(it -> it.drains.all().forEach(state.drains::add));
    copyDroppedIds();
    copyPages();
    sources.forEach(it -> state.kept.copy(it.kept, it.stamp().offset(), target::storeIfDue));
    sources.forEach(
        it -> state.keyRows.copy(it.keyRows, ledger, it.stamp().offset(), target::storeIfDue));
    sources.forEach(it -> new RetentionRules(state).copy(it, target::storeIfDue));
    sources.forEach(this::copyTasks);
    sources.forEach(it -> state.children.copy(it.children, target::storeIfDue));
    sources.forEach(it -> state.holds.copy(it.holds, it.stamp().offset(), target::storeIfDue));
    sources.forEach(it -> state.owedEnds.copy(it.owedEnds, target::storeIfDue));
    state.childOrders.copySignals(sources.stream().map(it -> it.childOrders).toList());
    sources.forEach(it -> it.mail.forEach(this::copyTermination));
    sources.forEach(it -> state.nextTasks.copy(it.nextTasks));
    sources.forEach(this::copyGroups);
    if (!state.groups("", "", 1).isEmpty()) {
      state.ended.beginPage(state.entry.steady()); // the counts of groups go with that page
    }
    target.store();
  }

  /** The task that has passed a termination on may be gone, and cannot repeat it. */
  private void copyTermination(Letter letter) {
    if (letter instanceof Letter.Terminate it && ledger.keeps(it.task())) {
      state.mail.send(ledger.number(), it);
    }
  }

  private long greatest(ToLongFunction<LedgerState> value) {
    return sources.stream().mapToLong(value).max().orElse(0);
  }

  /** Copies the ids of dropped tasks. Only their hashes are left, so every ledger gets them all. */
  private void copyDroppedIds() {
    EndedTasks ended = state.ended;
    for (LedgerState source : sources) {
      long droppedAt = source.ended.bounds().droppedUpTo() + source.stamp().offset();
      source.ended.forEachDroppedId((id, completed) -> addId(id, completed, droppedAt));
    }
    ended.endPage(ended.number());
    ended.forget(ended.number(), ended.bounds().firstKnown());
  }

  private void addId(IdHash id, boolean completed, long endedAt) {
    state.ended.addId(id, completed, endedAt);
    state.ended.endPageIfFull();
    target.storeIfDue();
  }

  private void copyPages() {
    List<OldPage> pages = new ArrayList<>();
    List<IdMarks> marks = new ArrayList<>();
    for (LedgerState source : sources) {
      long offset = source.stamp().offset();
      IdMarks archived = source.ended.newMarks();
      marks.add(archived);
      source
          .ended
          .keptPages()
          .forEach((n, it) -> pages.add(new OldPage(source, n, it.lastEnd() + offset, archived)));
    }
    pages.sort(Comparator.comparingLong(OldPage::lastEnd));
    sources.forEach(it -> it.ended.archive().forEachId(id -> mark(IdHash.of(id), marks)));
    for (OldPage page : pages) {
      List<TaskRecord> records = page.ledger().ended.page(page.number()).tasks();
      copyIdsWithoutRecords(page, records);
      for (TaskRecord task : records) {
        if (ledger.keeps(task.id())) {
          target.addEnded(task, page.lastEnd());
          state.ended.endPageIfFull();
        }
        countEnded(task);
      }
      target.storeIfDue();
    }
  }

  /** An earlier restore may have left an id on the pages of every ledger. */
  private static void mark(IdHash id, List<IdMarks> ledgers) {
    ledgers.forEach(it -> it.mark(id));
  }

  /** A page also has the ids of tasks that have failed, or whose own retention is over. */
  private void copyIdsWithoutRecords(OldPage page, List<TaskRecord> records) {
    Set<IdHash> recorded = new LinkedHashSet<>();
    records.forEach(task -> recorded.add(IdHash.of(task.id())));
    page.ledger()
        .ended
        .forEachIdOn(
            page.number(),
            (id, completed) -> {
              if (!recorded.contains(id) && !page.archived().isMarked(id)) {
                addId(id, completed, page.lastEnd());
              }
            });
  }

  private void copyTasks(LedgerState source) {
    long offset = source.stamp().offset();
    // The first ledger counts the failed tasks of all groups, see countEnded.
    source.table.forEach(
        id -> ledger.keeps(id) || ledger.number() == 0,
        task -> {
          if (ledger.keeps(task.id())) {
            TaskRecord whole = source.attachments.backlogs().whole(task.record());
            if (whole.acceptsReports() && !SignalBacklog.of(task.record().history()).isEmpty()) {
              whole = whole.waiting(Award.State.SUSPENDED, whole.tries()); // its run lacks signals
            }
            state.attachments.copy(whole, source.attachments, target::storeIfDue);
            copy(task.with(whole), offset);
            state.shared.acquire(task, source.shared);
          }
          if (task.record().isFailedOrStuck()) {
            countEnded(task.record());
          }
          target.storeIfDue();
        });
  }

  private void copy(TaskRow old, long offset) {
    TaskRecord record = old.record().withWaitsMoved(offset);
    record = record.isHeld() ? record.waiting(Award.State.RETURNED, record.tries()) : record;
    TaskRow task = TaskRow.of(record, old.since() + offset);
    task = task.with(Waits.NONE.forTasks(old.waits().tasks()));
    task =
        task.with(
            new TaskRow.Ties(
                false, old.ties().isContinued(), old.ties().owner(), old.ties().undo()));
    task = task.requeued(old.requeuedAt() == 0 ? 0 : old.requeuedAt() + offset);
    task =
        old.spec().queueing().isEmpty() && !old.seat().isUnwanted()
            ? task
            : task.with(old.seat().restored(offset));
    if (!task.waits().tasks().isEmpty()) {
      state.dependencies.linkLater(task, false);
    }
    state.childOrders.cancelAgain(task);
    if (record.isFailedOrStuck()) {
      target.addFailed(task.moved(record, task.since(), state.ended.number()));
    } else {
      state.tasks.add(task.isProxy() ? state.proxies.asked(task) : task);
      state.deadlocks.suspended(task);
      state.groups.update(task, 0, group -> group.plusOpen(1));
    }
  }

  /**
   * Counts an ended task in its group. A group also counts tasks that are no longer kept. The first
   * ledger takes these over: it gets all old counts, less the tasks that the other ledgers keep.
   */
  private void countEnded(TaskRecord task) {
    int more = (ledger.keeps(task.id()) ? 1 : 0) - (ledger.number() == 0 ? 1 : 0);
    Status how = task.end().orElseThrow().status();
    if (more != 0) {
      task.content().readGroup().ifPresent(name -> count(name, it -> it.plusEnded(how, more)));
    }
  }

  private void copyGroups(LedgerState source) {
    source
        .taskGroups()
        .cancelled()
        .forEach(name ->
            state.groups.beginCancel(
                name, state.order, source.taskGroups().cancellerOf(name).orElse("")));
    if (ledger.number() == 0) {
      source.groups.forEach((name, old) -> {
        count(name, group -> group.plusEndedOf(old));

        target.storeIfDue();
      });
    }
  }

  private void count(String group, UnaryOperator<TaskGroup> change) {
    state.groups.update(group, 0, it -> change.apply(it).endingOn(state.ended.number()));
  }
}
