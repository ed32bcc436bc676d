package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.desk.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.Line;
import dev.mesh.protocols.tasks.ledger.Place;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * What the leader does to tasks without being asked each time: it ends tasks at their deadline or
 * behind a failed predecessor, cancels groups and children, and moves permits between ledgers. All
 * of it goes in lots, so that a million tasks do not hold up the others.
 */
final class Chores {
  /** The most changes for chores that are uncommitted at once. */
  private static final int LOT = 500;

  private final Desk desk;
  private final LedgerState state;
  private final Awards awards;
  private final LineHeads timers;
  private final LineHeads tickets;

  /** The task groups that are being cancelled, each with the id of the last task so far. */
  private final Map<String, String> cancels = new LinkedHashMap<>();

  private int uncommitted;

  Chores(Desk desk, LedgerState state, Awards awards, Queues queues) {
    this.desk = desk;
    this.state = state;
    this.awards = awards;
    this.timers = queues.of(Line.Purpose.TIMER);
    this.tickets = queues.of(Line.Purpose.TICKET);
  }

  /** Begins to cancel the open tasks of a group. */
  void cancelGroup(String name) {
    cancels.put(name, "");
  }

  /** Adds the changes that are due to the draft. */
  void run() {
    if (tickets.lines() > 0) {
      tickets.serve(
          it -> !state.isPaused(Requirement.kindOf(it)), it -> take(tickets, it, this::grant));
    }
    if (timers.lines() > 0) {
      timers.serve(any -> true, it -> take(timers, it, this::onTimer));
    }
    if (!cancels.isEmpty() && uncommitted <= LOT / 2) {
      cancelNext(cancels.keySet().iterator().next());
    }
  }

  private boolean take(LineHeads lines, Place place, BiConsumer<Place, AfterCommit> change) {
    if (uncommitted >= LOT) {
      return false;
    }
    String id = place.position().id();
    lines.withhold(id);
    uncommitted++;
    change.accept(
        place,
        verdict -> {
          uncommitted--;
          lines.release(id);
        });
    return true;
  }

  private void grant(Place ticket, AfterCommit then) {
    Draft draft = desk.draft();
    draft.entry.grant(ticket.position().id());
    draft.then(then);
  }

  private void onTimer(Place timer, AfterCommit then) {
    TaskRow task = state.findBrief(timer.position().id()).orElseThrow();
    if (timer.line().equals(Line.DEADLINES)) {
      stop(task.record(), Status.EXPIRED, then);
    } else if (task.isAbandoned()) {
      stop(task.record(), Status.CANCELLED, then);
    } else if (task.waits().failed().isPresent()) {
      String error =
          "it did not run because task '%s', which it waits for, did not complete; retry that task first"
              .formatted(task.waits().failed().get());
      desk.end(task.record(), 0, new End(Status.FAILED, Bytes.utf8(error), 0, desk.wall()), then);
    } else {
      Draft draft = desk.draft();
      if (task.permit().isHeld()) {
        draft.entry.yieldPermit(task.id());
      } else {
        draft.entry.offerAgain(task.id());
      }
      draft.then(then);
    }
  }

  private void cancelNext(String group) {
    List<TaskRow> next = TaskLists.openTasks(state, group, cancels.remove(group), LOT);
    uncommitted += next.size();
    next.forEach(task -> stop(task.record(), Status.CANCELLED, verdict -> uncommitted--));
    if (next.size() == LOT) {
      cancels.put(group, next.get(LOT - 1).id()); // behind the other groups
    }
  }

  /** Ends a task without a result, and stops its handler. */
  void stop(TaskRecord task, Status how, AfterCommit then) {
    desk.end(
        task,
        0,
        new End(how, Bytes.EMPTY, 0, desk.wall()),
        verdict -> {
          awards.revoke(task);
          then.run(verdict);
        });
  }
}
