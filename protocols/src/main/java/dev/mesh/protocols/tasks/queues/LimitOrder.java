package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.LaneSeat;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a task with several limits from holding permits while it cannot start.
 *
 * <p>If its own ledger counts all limits, the task waits at one that is full, and holds nothing.
 * Two busy limits may never be free at the same time, so after a few setbacks without any start,
 * the first task of a lane keeps each permit that it gets. A task that needs other ledgers always
 * does. If it then has to wait for a later limit, it soon gives all back, and asks for that limit
 * first.
 */
public final class LimitOrder {
  /** After so many setbacks, a task takes its permits one after the other. */
  private static final int SETBACKS_WITHOUT_PERMITS = 4;

  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final Lanes lanes;
  private final Limits limits;

  public LimitOrder(CurrentEntry entry, TaskStore tasks, Lanes lanes, Limits limits) {
    this.entry = entry;
    this.tasks = tasks;
    this.lanes = lanes;
    this.limits = limits;
  }

  /** Returns the shift that puts a limit at the front of a task's list, or with 1 at its end. */
  private static int shiftTo(TaskRow task, Limit limit, int beyond) {
    List<Limit> all = task.limits();
    return (task.seat().lane().shift() + all.indexOf(limit) + beyond) % all.size();
  }

  /** Returns a task that gets a slot of its lane, with a full limit as its last one. */
  public TaskRow admitted(TaskRow task) {
    LaneSeat lane = task.seat().lane();
    return lane.takesAtOnce()
        ? limits
            .obstacleFor(task)
            .map(it -> task.with(task.seat().with(lane.shiftedBy(shiftTo(task, it, 1)))))
            .orElse(task)
        : task;
  }

  /** Lets a task wait at the limit that has refused its award. */
  public void refused(TaskRow task, Limit full) {
    LaneSeat lane = task.seat().lane();
    if (lane.takesAtOnce() && task.seat().round() != 0 && !task.limit().equals(Optional.of(full))) {
      int setbacks = Math.min(lanes.setBack(task), SETBACKS_WITHOUT_PERMITS);
      boolean holdsNothing = setbacks < SETBACKS_WITHOUT_PERMITS;
      reorder(
          task,
          new LaneSeat(
              lane.stage(), holdsNothing, shiftTo(task, full, holdsNothing ? 1 : 0), setbacks));
    }
  }

  /** Lets a task ask first for the limit that it waits for, if its patience is over. */
  public void revisit(TaskRow task) {
    Seat seat = task.seat();
    LaneSeat lane = seat.lane();
    if (lane.stage() != LaneSeat.Stage.INSIDE
        || seat.heldPermits() == 0
        || seat.reordersAt() > entry.steady()) {
      return;
    }
    Optional<Limit> awaited =
        task.lacksFirstPermits()
            ? Optional.of(task.firstLimits().get(seat.heldPermits()))
            : limits.obstacleFor(task);
    if (awaited.isPresent()) {
      int setbacks = Math.min(lane.setbacks() + 1, LaneSeat.MAX_SETBACKS);
      reorder(task, new LaneSeat(lane.stage(), false, shiftTo(task, awaited.get(), 0), setbacks));
    } else { // it only waits for a worker
      tasks.replace(
          task,
          task.with(
              seat.with(new LaneSeat(lane.stage(), false, lane.shift(), LaneSeat.MAX_SETBACKS))));
    }
  }

  /** Without its round, the task leaves the queues of its old order and gives its permits back. */
  private void reorder(TaskRow task, LaneSeat next) {
    tasks.replace(task, task.with(task.seat().inRound(0)));
    TaskRow outside = tasks.find(task.id()).orElseThrow();
    if (outside.isBehindInLane()) {
      tasks.replace(outside, outside.with(outside.seat().with(next).inRound(task.seat().round())));
    }
  }

  /**
   * Lets a task that a worker asks for by its id get the permits of other ledgers, although it is
   * far behind in its lane. Returns whether the task has left the lane for that.
   */
  public boolean bypassLane(TaskRow task) {
    boolean must = task.isBehindInLane() && limits.needsOtherLedger(task);
    if (must) {
      tasks.replace(task, task.with(task.seat().with(LaneSeat.NONE)));
    }
    return must;
  }
}
