package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.Call.Wanted;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The tasks that no worker holds. A task first waits for any event that its handler needs, and for
 * other tasks ({@link BlockedTasks}). Then it waits for its start time. Finally it waits for a
 * worker ({@link WaitingTasks}) and a permit of its limit ({@link LimitedTasks}).
 */
final class TaskQueue {
  /** The pause before a returned task is awarded again, in ms. */
  private static final long PAUSE_AFTER_RETURN = 20;

  private final Desk desk;
  private final LedgerState state;
  private final BlockedTasks blocked;
  private final Timers delayed = new Timers();
  private final LimitedTasks limited = new LimitedTasks(this::addIfWaiting);
  private final WaitingTasks waiting;

  /** The tasks whose award is not committed yet. These tasks must not be awarded again. */
  private final Set<String> awarding = new HashSet<>();

  /** The tasks that {@link #assignTo} has placed. Idle peers must not take them over. */
  private final Set<String> pinned = new HashSet<>();

  /**
   * The tasks that were removed from their lines (the queues in {@link WaitingTasks}) since the
   * last {@link #addRemoved}.
   */
  private final List<String> removed = new ArrayList<>();

  /**
   * @param ring the hash ring of the peers, used for tasks that are placed by hash
   */
  TaskQueue(Desk desk, LedgerState state, HashPlacement ring) {
    this.desk = desk;
    this.state = state;
    this.blocked = new BlockedTasks(desk, state);
    this.waiting = new WaitingTasks(ring, state::isPaused);
  }

  /**
   * Counts a task towards its limit if the task was awarded by an earlier leader. Call this for all
   * such tasks before the first {@link #add}.
   */
  void restoreHeld(TaskRecord task, TaskSpec spec) {
    limited.restore(task, spec);
  }

  /** Adds a task that no worker holds. */
  void add(TaskRecord task, TaskSpec spec) {
    long earliest = Math.max(task.tries().notBefore(), spec.notBefore());
    Optional<Wait> wait = openWait(task);
    if (wait.isPresent()) {
      limited.release(task.id());
      delayed.add(task.steps().until(), task.id());
      wait.get().task().ifPresent(other -> blocked.add(task.id(), other));
    } else if (!blocked.mayStart(task, spec.after())) {
      return;
    } else if (earliest > desk.now()) {
      limited.release(task.id());
      delayed.add(earliest, task.id());
    } else {
      limited.release(task.id());
      limited.add(task, spec);
      waiting.add(task, spec);
    }
  }

  /**
   * Returns what the handler of a task waits for; empty if the handler does not wait, or if the
   * event has happened.
   */
  private Optional<Wait> openWait(TaskRecord task) {
    return task.steps()
        .awaits()
        .filter(
            wait ->
                task.steps().until() > desk.now()
                    && task.steps().find(wait.step()).isEmpty()
                    && wait.task().filter(id -> state.openTask(id).isEmpty()).isEmpty());
  }

  /** Adds a task if it still waits for a worker, and returns whether the task was added. */
  boolean addIfWaiting(String id) {
    Optional<TaskRecord> task = waitingTask(id);
    task.ifPresent(it -> add(it, it.content().readSpec()));
    return task.isPresent();
  }

  /** Lets a task continue if its handler has waited for the signal that has just arrived. */
  void signalled(TaskRecord task, String signal) {
    if (task.steps().awaits().flatMap(Wait::signal).equals(Optional.of(signal))) {
      addIfWaiting(task.id());
    }
  }

  /**
   * Adds a returned task after a short pause, so that it does not go back and forth in a tight
   * loop.
   */
  void addReturned(String id) {
    delayed.add(desk.now() + PAUSE_AFTER_RETURN, id);
  }

  private Optional<TaskRecord> waitingTask(String id) {
    return state.openTask(id).filter(task -> !task.isHeld() && !awarding.contains(id));
  }

  void tick(long now) {
    delayed.fire(now, this::addIfWaiting);
    delayed.dropEnded(state);
    limited.tick(now);
  }

  /** Releases the permit of an ended task, and unblocks the tasks that waited for its end. */
  void ended(TaskRecord task) {
    pinned.remove(task.id());
    limited.ended(task.id());
    blocked.ended(task).forEach(this::addIfWaiting);
  }

  /** Matches the waiting tasks with workers again, because other workers may take them now. */
  void updateWorkers(List<WorkerAccount> present, HashPlacement ring) {
    waiting.updateWorkers(present, ring);
  }

  /** Chooses the worker of a new task. Returns empty if the task has to wait for anything. */
  Optional<WorkerAccount> choose(String id, TaskSpec spec) {
    boolean mayStart =
        spec.notBefore() <= desk.now() && spec.after().isEmpty() && spec.limit().isEmpty();
    return mayStart ? waiting.choose(id, spec.requirement()) : Optional.empty();
  }

  /**
   * Returns whether a task that has not started should leave its worker: another worker could start
   * it at once, or too many tasks wait at its current worker.
   */
  boolean shouldRecall(String id, WorkerAccount holder) {
    return !pinned.contains(id)
        && (holder.isOverbooked() || waiting.canStartElsewhere(id, requirement(id), holder));
  }

  /** Awards tasks to workers that have room. */
  void assign() {
    waiting.assign(this::staysInLine, (id, winner) -> award(id, winner, () -> {}));
    addRemoved();
  }

  /**
   * Awards a waiting task to a specific peer. This overrules the task's placement, capabilities and
   * start time, and a pause of its kind. It does not overrule a limit, or a wait for another task
   * or a signal.
   *
   * @param then the action to run when the award is committed, or at once if the task does not wait
   * @return why the task cannot go to the peer; {@code then} does not run in that case
   */
  Optional<String> assignTo(String id, PeerId peer, Runnable then) {
    if (waitingTask(id).isEmpty()) {
      then.run();
      return Optional.empty();
    }
    TaskRecord task = waitingTask(id).orElseThrow();
    TaskSpec spec = task.content().readSpec();
    String kind = Requirement.kindOf(spec.requirement());
    Optional<WorkerAccount> worker =
        desk.presentWorker(peer).filter(it -> it.kinds().contains(kind));
    if (worker.isEmpty()) {
      return Optional.of("the peer is away, or has no handler for kind '%s'".formatted(kind));
    }
    limited.add(task, spec);
    if (openWait(task).isPresent()
        || !blocked.mayStart(task, spec.after())
        || !award(id, worker.get(), then)) {
      return Optional.of(why(task));
    }
    pinned.add(id);
    return Optional.empty();
  }

  /** Returns whether a task may go to a worker now. */
  private boolean mayStart(String id) {
    return waitingTask(id)
        .filter(task -> task.tries().notBefore() <= desk.now() && openWait(task).isEmpty())
        .isPresent();
  }

  /**
   * Returns whether a task stays in its line in {@link WaitingTasks}. The task leaves the line if
   * it may no longer start. This happens when a failure of an earlier run is reported late, or when
   * its handler waits for another task that was reopened.
   */
  private boolean staysInLine(String id) {
    boolean stays = mayStart(id);
    if (!stays) {
      removed.add(id);
    }
    return stays;
  }

  /** Queues again the tasks that have left their lines, if they still need a worker. */
  private void addRemoved() {
    List<String> ids = List.copyOf(removed);
    removed.clear();
    ids.forEach(this::addIfWaiting);
  }

  /** Awards a task to a peer's worker. Returns false if the task must wait for a permit. */
  private boolean award(String id, WorkerAccount winner, Runnable then) {
    if (!limited.acquire(id, desk.now())) {
      return false;
    }
    winner.pledge();
    award(
        id,
        winner.id(),
        task -> {
          winner.release();
          task.ifPresent(winner::award);
          then.run();
        });
    return true;
  }

  /**
   * Records in the log that a task is awarded to a worker.
   *
   * @param then the action to run when the award is committed. Its argument is the task, or empty
   *     if the task has ended meanwhile
   */
  void award(String id, WorkerId winner, Consumer<Optional<TaskRecord>> then) {
    awarding.add(id);
    Draft draft = desk.draft();
    draft.entry.award(id, winner);
    draft.then(
        verdict -> {
          awarding.remove(id);
          then.accept(state.openTask(id).filter(TaskRecord::isHeld));
        });
  }

  /**
   * Takes the next task that a program outside the mesh wants. If the task has a limit, also takes
   * a permit.
   */
  Optional<TaskRecord> take(Wanted wanted) {
    Optional<String> next = next(wanted);
    while (next.isPresent() && !limited.acquire(next.get(), desk.now())) {
      next = next(wanted);
    }
    addRemoved();
    return next.flatMap(state::openTask);
  }

  /** Returns whether a task waits only for a worker. */
  boolean isReady(TaskRecord task, String kind) {
    return waitingTask(task.id()).isPresent()
        && !state.isPaused(kind)
        && obstacle(task, task.content().readSpec()).isEmpty();
  }

  private Optional<String> next(Wanted wanted) {
    return wanted.task().isPresent()
        ? wanted.task().filter(id -> mayStart(id) && waiting.remove(id, requirement(id)))
        : waiting.take(wanted, this::staysInLine);
  }

  private Bytes requirement(String id) {
    return state.openTask(id).orElseThrow().content().readSpec().requirement();
  }

  private static String why(Wait wait, long until) {
    return wait.signal()
        .map("its handler waits for the signal '%s'"::formatted)
        .or(() -> wait.task().map("its handler waits for task '%s' to end"::formatted))
        .orElseGet(() -> "its handler sleeps until " + Instant.ofEpochMilli(until));
  }

  /** Returns the reason why a task waits, as a text for users. */
  String why(TaskRecord task) {
    TaskSpec spec = task.content().readSpec();
    return obstacle(task, spec).orElseGet(() -> waiting.why(task.id(), spec.requirement()));
  }

  /**
   * Returns what a task waits for. Does not check whether a worker is free or whether the task's
   * kind is paused.
   */
  private Optional<String> obstacle(TaskRecord task, TaskSpec spec) {
    long earliest = Math.max(task.tries().notBefore(), spec.notBefore());
    return openWait(task)
        .map(wait -> why(wait, task.steps().until()))
        .or(() -> blocked.why(task, spec.after()))
        .or(
            () ->
                earliest > desk.now()
                    ? Optional.of("it starts at " + Instant.ofEpochMilli(earliest) + " or later")
                    : limited.why(task.id()));
  }
}
