package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Endings;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the leader does to tasks without being asked each time: it ends tasks at their deadline or
 * behind a failed predecessor, cancels groups and children, and moves permits between ledgers. All
 * of it goes in lots, so that a million tasks do not hold up the others.
 */
public final class Chores {
  /**
   * A pass over the open tasks of a group that is being cancelled.
   *
   * @param order the pass cancels the tasks below this order
   * @param last the id of the last task so far
   */
  private record Pass(long order, String last) {}

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Endings endings;
  private final Pauses pauses;
  private final Claims claims;
  private final LedgerState state;
  private final Awards awards;
  private final LineHeads timers;
  private final LineHeads tickets;
  private final Map<String, Pass> cancels = new LinkedHashMap<>();
  private final TicketRivals rivals;

  /** The work of the chores that are not committed yet. */
  private long uncommitted;

  private boolean isBounding;

  Chores(Books books, Awards awards, Claims claims) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.endings = books.endings();
    this.pauses = books.pauses();
    this.claims = claims;
    this.state = books.state();
    this.awards = awards;
    this.rivals = new TicketRivals(books, claims);
    this.timers = books.queues().of(Line.Purpose.TIMER);
    this.tickets = books.queues().of(Line.Purpose.TICKET);
    state.taskGroups().cancelled().forEach(this::beginPass);
  }

  /** Adds the changes that are due to the draft. */
  public void run() {
    if (tickets.lines() > 0) {
      grantTickets();
    }
    // Timers and groups each get a part of the lot, so that neither waits for the other.
    if (!cancels.isEmpty() && uncommitted <= lotBytes() / 2) {
      cancelNext(
          cancels.keySet().iterator().next(), timers.lines() > 0 ? lotBytes() / 2 : lotBytes());
    }
    if (timers.lines() > 0) {
      timers.serve(any -> true, this::onTimer);
    }
  }

  /** Tells the replicas how much space results may take, along with other changes. */
  public void boundResults(long space) {
    long bound = Math.max(space, state.bounds().historyBytes());
    boolean hasMoved = Math.abs(bound - state.shared().bound()) > bound / 16;
    if (hasMoved && state.has(Behaviour.SHARED_RESULTS) && !isBounding && !drafts.isEmpty()) {
      isBounding = true;
      Draft draft = drafts.latest();
      draft.entry.add(new Change.BoundResults(bound));
      draft.then(verdict -> isBounding = false);
    }
  }

  /** Stops the running children of a stopped parent ahead of their many siblings. */
  void tick() {
    for (TaskRow task : state.children().heldOrphans()) {
      if (!timers.isWithheld(task.id())) {
        cancel(task, "", take(timers, task.id(), task.weight()));
      }
    }
  }

  /** Chores take at most half of an entry, and leave the rest to other tasks. */
  private long lotBytes() {
    return Math.min(state.bounds().lotBytes() / 2, state.bounds().backgroundBytes());
  }

  /** Counts a chore, and keeps its task from another one until the returned action has run. */
  private AfterCommit take(LineHeads lines, String id, long work) {
    lines.withhold(id);
    return plus(work, verdict -> lines.release(id));
  }

  // ---- permits

  private void grantTickets() {
    List<String> heldBack = new ArrayList<>();
    tickets.serve(
        it -> !pauses.isPaused(Requirement.kindOf(it)),
        ticket -> {
          String id = ticket.position().id();
          if (uncommitted >= 2 * lotBytes()
              || (!claims.hasAnyWorkerFor(ticket.line().requirement())
                  && state.needsMorePermits(id))) {
            return false;
          } else if (rivals.holdBack(ticket)) {
            tickets.withhold(id);
            heldBack.add(id);
          } else {
            Draft draft = drafts.latest();
            draft.entry.add(new Change.Grant(id));
            Runnable refund = tickets.countStart(id);
            AfterCommit release = take(tickets, id, LedgerBounds.TOUCH_BYTES);
            draft.then(verdict -> {
              if (verdict != Verdict.DONE) {
                refund.run();
              }
              release.run(verdict);
            });
          }
          return true;
        });
    heldBack.forEach(tickets::release);
  }

  /** Gives a permit back at once if no worker can run the task that has just got it. */
  public void granted(String id) {
    if (state.has(Behaviour.SHELVED_PERMITS) && !timers.isWithheld(id)) {
      state
          .findBrief(id)
          .filter(it -> it.record().isOpen() && !it.record().isHeld())
          .filter(it -> it.permit().isHeld() && !it.permit().isShelved())
          .filter(it -> !claims.hasAnyWorkerFor(it.requirement()))
          .ifPresent(it -> yieldPermit(it, take(timers, id, it.weight())));
    }
  }

  private void yieldPermit(TaskRow task, AfterCommit then) {
    Draft draft = drafts.latest(task, 0);
    if (state.has(Behaviour.SHELVED_PERMITS) && !claims.hasAnyWorkerFor(task.requirement())) {
      draft.entry.add(new Change.Shelve(task.id()));
    } else {
      draft.entry.add(new Change.YieldPermit(task.id()));
    }
    draft.then(then);
  }

  // ---- timers

  private boolean onTimer(Place timer) {
    if (uncommitted >= lotBytes()) {
      return false;
    }
    String id = timer.position().id();
    AfterCommit then = take(timers, id, LedgerBounds.TOUCH_BYTES);
    endings.guard(
        id, 0, () -> onTimer(timer.line(), state.findBrief(id).orElseThrow(), then), then);
    return true;
  }

  /** Counts more work for a chore, until the returned action has run. */
  private AfterCommit plus(long work, AfterCommit then) {
    uncommitted += work;
    return verdict -> {
      uncommitted -= work;
      then.run(verdict);
    };
  }

  private void onTimer(Line line, TaskRow task, AfterCommit then) {
    if (line.equals(Line.DEADLINES) || isBeingCancelled(task) || task.isProxy()) {
      End end =
          line.equals(Line.DEADLINES) && !isTerminated(task)
              ? new End(Status.EXPIRED, Bytes.EMPTY, 0, clock.wall())
              : End.cancelledBy(cancellerOf(cancelledGroupOf(task)), clock.wall());
      stop(task, end, plus(task.weight() - LedgerBounds.TOUCH_BYTES, then));
    } else if (line.isForRevisits()) {
      int stateBytes =
          task.spec().serial().map(it -> state.keys().state(it.key()).length()).orElse(0);
      Draft draft = drafts.latest(task, stateBytes);
      draft.entry.add(new Change.Revisit(task.id()));
      draft.then(plus((long) task.bytes() + stateBytes, then));
    } else {
      moveOn(task, plus(task.bytes(), then));
    }
  }

  /** Such a task ends only as cancelled, also after its deadline. */
  private boolean isTerminated(TaskRow task) {
    return task.seat().isUnwanted()
        && state.find(task.id()).orElseThrow().record().history().has(EntryKind.TERMINATED);
  }

  private void moveOn(TaskRow task, AfterCommit then) {
    if (task.waits().failed().isPresent()) {
      String error = Obstacles.doomed(task, state);
      endings.end(task, 0, new End(Status.FAILED, Bytes.utf8(error), 0, clock.wall()), then);
    } else if (task.hasPassed()) {
      endings.end(
          task,
          0,
          new End(Status.FAILED, Bytes.utf8(Obstacles.gaveUp(task, state)), 0, clock.wall()),
          then);
    } else if (task.permit().isHeld()) {
      yieldPermit(task, then);
    } else {
      Draft draft = drafts.latest(task, 0);
      draft.entry.add(new Change.OfferAgain(task.id()));
      draft.then(then);
    }
  }

  // ---- cancels

  /** Such a task must not fail because the same cancel has reached its predecessor first. */
  private boolean isBeingCancelled(TaskRow task) {
    return task.isAbandoned()
        || state.children().isUnsettledOrphan(task)
        || (cancelledGroupOf(task).isPresent() && !task.record().isStopping());
  }

  private Optional<String> cancelledGroupOf(TaskRow task) {
    return task.spec()
        .group()
        .filter(it -> cancels.containsKey(it) && task.record().order() < cancels.get(it).order());
  }

  private String cancellerOf(Optional<String> group) {
    return group.flatMap(state.taskGroups()::cancellerOf).orElse("");
  }

  /**
   * Begins to cancel the tasks that a group has now. From level 2 on, the log records that, so the
   * next leader goes on with it.
   */
  public void cancelGroup(String name, String caller, Runnable then) {
    if (state.has(Behaviour.WORK_IN_LOTS) && state.group(name).isPresent()) {
      Draft draft = drafts.latest();
      draft.entry.add(
          caller.isEmpty() ? new Change.CancelGroup(name) : new Change.CancelGroupBy(name, caller));
      draft.then(verdict -> {
        beginPass(name);
        then.run();
      });
    } else {
      cancels.putIfAbsent(name, new Pass(Long.MAX_VALUE, ""));
      then.run();
    }
  }

  private void beginPass(String group) {
    state
        .taskGroups()
        .cancelOf(group)
        .ifPresent(order -> cancels.putIfAbsent(group, new Pass(order, "")));
  }

  private void cancelNext(String group, long workBytes) {
    Pass pass = cancels.remove(group);
    int most = (int) Math.max(1, workBytes / LedgerBounds.TOUCH_BYTES);
    List<TaskRow> next = TaskLists.openTasks(state, group, pass.last(), most);
    int count = 0;
    for (long left = workBytes; count < next.size() && (count == 0 || left > 0); count++) {
      TaskRow task = next.get(count);
      left -= task.weight();
      if (task.record().order() < pass.order()) {
        cancel(task, cancellerOf(Optional.of(group)), plus(task.weight(), verdict -> {}));
      }
    }
    if (count < next.size() || count == most) {
      cancels.put(group, new Pass(pass.order(), next.get(count - 1).id())); // behind the others
      drafts.latest(0); // its commit brings the next turn, also if no task was cancelled
    } else {
      endPass(group, pass);
    }
  }

  private void endPass(String group, Pass pass) {
    if (state.taskGroups().cancelOf(group).isPresent() && pass.order() != Long.MAX_VALUE) {
      Draft draft = drafts.latest();
      draft.entry.add(new Change.GroupCancelled(group, pass.order()));
      draft.then(verdict -> beginPass(group)); // a later call may have added tasks
    } else {
      beginPass(group);
    }
  }

  /** Returns whether {@link #run} has no cancel to go on with. */
  public boolean isIdle() {
    return cancels.isEmpty();
  }

  /** Cancels a task for a caller, whose name may be empty. */
  public void cancel(TaskRow task, String caller, AfterCommit then) {
    stop(task, End.cancelledBy(caller, clock.wall()), then);
  }

  /** Ends a task without a result, or lets an exact one settle, and tells its handler. */
  private void stop(TaskRow task, End end, AfterCommit then) {
    endings.end(
        task,
        0,
        end,
        verdict -> {
          awards.stopped(task.record());
          then.run(verdict);
        });
  }
}
