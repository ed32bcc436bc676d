package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.books.Timers;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall.Claim;
import dev.mesh.protocols.tasks.messages.WorkerCall.Wanted;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Awards the tasks that no worker holds. The state knows which tasks are due ({@link TaskRow#turn})
 * and refuses an award that comes too early; {@link WaitingTasks} chooses the worker.
 */
public final class TaskQueue {
  /** The pause before a returned task is awarded again, in ms. */
  private static final long PAUSE_AFTER_RETURN = 20;

  /** How many of the tasks that wait for one worker are looked at for each entry. */
  private static final int MAX_RESERVED_AT_ONCE = 200;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Pauses pauses;
  private final WorkerAccounts workers;
  private final AttemptTimeouts timeouts;
  private final KeyBatches batches;
  private final LedgerState state;
  private final long maxHeldBytes;
  private final LineHeads lines;
  private final WaitingTasks waiting;
  private final Timers returned = new Timers();
  private final WorkerCaches caches;
  private final Reservations reservations;

  /** The tasks that {@link #assignTo} has placed. Idle peers must not take them over. */
  private final Set<String> pinned = new HashSet<>();

  /** The size of the tasks whose awards are not committed yet. */
  private long awardingBytes;

  TaskQueue(Books books, WorkerAccounts workers, KeyBatches batches, AttemptTimeouts timeouts) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.pauses = books.pauses();
    this.workers = workers;
    this.timeouts = timeouts;
    this.batches = batches;
    this.state = books.state();
    this.maxHeldBytes = books.settings().maxHeldBytes() / books.ledger().count();
    this.lines = books.queues().of(Line.Purpose.WORKER);
    this.waiting = new WaitingTasks(lines, workers.ring(), pauses::isPaused, pauses::whyPaused);
    this.caches = new WorkerCaches(state);
    this.reservations = new Reservations(caches, lines, it -> presentPeer(it).isPresent());
  }

  public WorkerCaches caches() {
    return caches;
  }

  private Optional<WorkerAccount> presentPeer(WorkerId worker) {
    return workers.findPresent(worker.peer()).filter(it -> it.id().equals(worker));
  }

  /** Keeps a task that is being returned from its next award, until {@link #resumeSoon}. */
  void withhold(String id) {
    lines.withhold(id);
  }

  /** Lets a returned task wait a moment, so that it does not go back and forth in a tight loop. */
  void resumeSoon(String id) {
    returned.add(clock.steady() + PAUSE_AFTER_RETURN, id);
  }

  public void tick(long now) {
    returned.fire(now, lines::release);
    reservations.tick(now);
  }

  public void ended(TaskRecord task) {
    pinned.remove(task.id());
  }

  /** Matches the waiting tasks with workers again, because other workers may take them now. */
  public void updateWorkers() {
    waiting.updateWorkers(workers.present(), workers.ring());
  }

  /** Returns whether the heap of the replicas has room for one more held task. */
  private boolean hasRoom() {
    return state.heldBytes() + awardingBytes < maxHeldBytes;
  }

  /** Chooses the worker of a new task. Returns empty if the task has to wait for anything. */
  public Optional<WorkerAccount> choose(String id, TaskSpec spec) {
    return mayStart(spec) ? waiting.choose(id, spec.requirement()) : Optional.empty();
  }

  private boolean mayStart(TaskSpec spec) {
    return spec.notBefore() <= clock.wall()
        && spec.after().isEmpty()
        && spec.limit().isEmpty()
        && hasRoom();
  }

  /** Returns whether a claim may have a new task, and no other task waits for that claim. */
  boolean isNextFor(Claim claim, TaskSpec spec) {
    String kind = Requirement.kindOf(spec.requirement());
    return claim.wanted().kinds().contains(kind)
        && claim.wanted().task().isEmpty()
        && mayStart(spec)
        && !pauses.isPaused(kind)
        && accepts(claim, Requirement.fromBytes(spec.requirement()))
        && nextFor(claim).isEmpty();
  }

  private static boolean isAvoided(Claim claim, Requirement requirement) {
    return TaskRow.Unfit.isAmong(requirement.avoided(), claim.worker());
  }

  private static boolean accepts(Claim claim, Requirement requirement) {
    return claim.wanted().accepts(requirement) && !isAvoided(claim, requirement);
  }

  /**
   * Returns whether a task that has not started should leave its worker: another worker could start
   * it at once, or too many tasks wait at its current worker.
   */
  boolean shouldRecall(TaskRow task, WorkerAccount holder) {
    return !pinned.contains(task.id())
        && (holder.isOverbooked(task.kind())
            || (!caches.isFromCache(task.id())
                && waiting.canStartElsewhere(task.requirement(), holder)));
  }

  /** Awards tasks to workers that have room. */
  void assign() {
    assignReserved();
    waiting.assign(
        (task, winner) -> {
          boolean hasRoom = hasRoom();
          if (hasRoom
              && !reservations.keepFrom(winner.id(), task.position().id(), clock.steady())) {
            award(task, winner, true, () -> {});
          }
          return hasRoom;
        });
    assignReserved();
  }

  private void assignReserved() {
    for (WorkerId id : reservations.peers()) {
      presentPeer(id).ifPresent(this::assignReserved);
    }
  }

  private void assignReserved(WorkerAccount peer) {
    for (String id : reservations.of(peer.id(), MAX_RESERVED_AT_ONCE)) {
      Optional<Place> place = reserved(id, it -> waiting.mayRun(peer, it));
      if (place.isPresent()
          && hasRoom()
          && peer.hasRoom(Requirement.kindOf(place.get().line().requirement()))) {
        award(place.get(), peer, true, () -> {});
      }
    }
  }

  /** Returns the place of a reserved task, or gives the task up if its worker cannot have it. */
  private Optional<Place> reserved(String id, Predicate<Bytes> isForWorker) {
    Optional<Place> place =
        waitingTask(id)
            .filter(it -> !pauses.isPaused(it.kind()) && state.hasPermitFor(it, clock.steady()))
            .flatMap(TaskRow::turn)
            .filter(it -> it.isDue(clock.stamp()) && isForWorker.test(it.line().requirement()));
    if (place.isEmpty()) {
      reservations.giveUp(id);
    }
    return place;
  }

  /**
   * Awards a waiting task to a specific peer. This overrules the task's placement, capabilities and
   * start time. It does not overrule a pause, a limit, or a wait for another task or a signal.
   *
   * @param then the action to run when the award is committed, or at once if the task does not wait
   * @return why the task cannot go to the peer; {@code then} does not run in that case
   */
  public Optional<String> assignTo(String id, PeerId peer, Runnable then) {
    TaskRow task = waitingTask(id).orElse(null);
    if (task == null) {
      then.run();
      return Optional.empty();
    }
    Optional<WorkerAccount> worker =
        workers.findPresent(peer).filter(it -> it.kinds().contains(task.kind()));
    if (worker.isEmpty()) {
      return Optional.of(
          "the peer is away, or has no handler for kind '%s'".formatted(task.kind()));
    } else if (task.isBlocked(clock.steady())
        || pauses.isPaused(task.kind())
        || !state.hasPermitFor(task, clock.steady())) {
      return view(task).why();
    }
    pinned.add(id);
    award(task.ownTurn().orElseThrow(), worker.get(), task.spec().tenant().isEmpty(), then);
    return Optional.empty();
  }

  Optional<TaskRow> waitingTask(String id) {
    return state
        .findBrief(id)
        .filter(it -> it.record().isOpen() && !it.record().isHeld())
        .filter(any -> !lines.isWithheld(id) || reservations.has(id));
  }

  void award(Place task, WorkerAccount winner, boolean isInTurn, Runnable then) {
    String kind = Requirement.kindOf(task.line().requirement());
    winner.pledge(kind);
    award(
        task.position(),
        winner.id(),
        isInTurn,
        awarded -> {
          winner.release(kind);
          awarded
              .map(caches::awardOf)
              .map(it -> withBatch(it, KeyBatches.MAX_BYTES))
              .ifPresent(winner::award);
          then.run();
        });
  }

  /**
   * Records in the log that a task is awarded to a worker.
   *
   * @param isInTurn false for a tenant's task that was chosen by its id
   * @param then the action to run when the award is committed. Its argument is the task, or empty
   *     if the state has refused the award
   */
  void award(
      Position task, WorkerId winner, boolean isInTurn, Consumer<Optional<TaskRecord>> then) {
    reservations.take(task.id(), clock.steady());
    lines.withhold(task.id());
    awardingBytes += task.bytes();
    Runnable refund = lines.countStart(task.id());
    Draft draft = drafts.latestForAward(task);
    if (isInTurn) {
      draft.entry.add(new Change.Award(task.id(), winner));
    } else {
      draft.entry.add(new Change.Award(task.id(), winner, false));
    }
    draft.then(
        verdict -> {
          lines.release(task.id());
          awardingBytes -= task.bytes();
          if (verdict != Verdict.DONE) {
            refund.run();
          } else if (winner.isOutside()) {
            timeouts.started(task.id(), clock.wall());
          }
          then.accept(
              state
                  .heldTask(task.id())
                  .map(TaskRow::record)
                  .filter(any -> verdict == Verdict.DONE));
        });
  }

  /** See {@link KeyBatches#offer}. */
  AwardedTask withBatch(AwardedTask award, long maxBytes) {
    return batches.offer(award, maxBytes);
  }

  /** Returns the first due task that a peer can run, also if all such peers are busy. */
  Optional<Place> firstForPeers() {
    return waiting.firstForPeers();
  }

  /** Returns the next task for a program outside the mesh. */
  Optional<Place> nextFor(Claim claim) {
    Wanted wanted = claim.wanted();
    if (!hasRoom()) {
      return Optional.empty();
    } else if (wanted.task().isPresent()) {
      return waitingTask(wanted.task().get())
          .filter(it -> !pauses.isPaused(it.kind()) && !it.kind().equals(Wanted.VOTE_KIND))
          .filter(this::mayGetPermits)
          .filter(it -> !isAvoided(claim, Requirement.fromBytes(it.requirement())))
          .flatMap(it -> it.isBehindInLane() ? it.ownTurn() : it.turn())
          .filter(it -> it.isDue(clock.stamp()));
    }
    for (List<String> own = reservations.of(claim.worker(), 1);
        !own.isEmpty();
        own = reservations.of(claim.worker(), 1)) {
      Optional<Place> place = reserved(own.get(0), it -> accepts(claim, Requirement.fromBytes(it)));
      if (place.isPresent()) {
        return place;
      }
    }
    while (true) {
      Optional<Place> first = lines.firstOf(due(it -> accepts(claim, it), 1));
      if (first.isEmpty()
          || !reservations.keepFrom(claim.worker(), first.get().position().id(), clock.steady())) {
        return first;
      }
    }
  }

  /** Notes that a program asks for tasks now, so that its cached tasks may wait for it. */
  void asks(Claim claim) {
    reservations.asks(claim.worker(), clock.steady());
  }

  /** Returns the approximate size of a task's award to a program. */
  long bytesFor(Claim claim, Position task) {
    String name = WorkerCaches.nameOf(claim.worker());
    return (long) task.bytes()
        - caches
            .holderOf(task.id())
            .filter(it -> WorkerCaches.nameOf(it.worker()).equals(name))
            .map(WorkerCaches.Holder::savedBytes)
            .orElse(0);
  }

  private boolean mayGetPermits(TaskRow task) {
    return task.permit().isShelved()
        || state.hasPermitFor(task, clock.steady())
        || (task.isBehindInLane() && state.needsOtherLedger(task));
  }

  /** Returns whether a task is served before another one. */
  boolean isAhead(Place task, Place other) {
    return !task.equals(other) && lines.firstOf(List.of(task, other)).equals(Optional.of(task));
  }

  /** Returns the first tasks of each line that wait only for a worker. */
  List<Place> due(Predicate<Requirement> isWanted, int limit) {
    return waiting.due(isWanted, limit);
  }

  /** Returns the view of a task without a worker, with the reason why it waits. */
  public TaskView view(TaskRow task) {
    Optional<String> obstacle = Obstacles.of(task, state, clock.stamp());
    WaitCode code = waiting.code(task.requirement());
    String why;
    if (obstacle.isEmpty() || code == WaitCode.NO_SLOTS) {
      why = obstacle.map(it -> it + "; ").orElse("") + waiting.why(task.id(), task.requirement());
    } else {
      why = obstacle.get();
      code = WaitCode.OTHER;
    }
    return new TaskView(task.record(), 0, Optional.empty(), Optional.of(why), code);
  }
}
