package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.bids.Contender;
import dev.mesh.protocols.tasks.bids.Market;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.OpenClaim;
import dev.mesh.protocols.tasks.bids.ProgramBid;
import dev.mesh.protocols.tasks.bids.WaitReasons;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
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
import dev.mesh.protocols.tasks.messages.WorkerCall.Wanted;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Position;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Awards the tasks that no worker holds. The state knows which tasks are due ({@link TaskRow#turn})
 * and refuses an award that comes too early; the {@link Market} chooses the worker. Each
 * requirement has lines of its own, so a task that no worker can run blocks no other. The order of
 * the tasks is that of {@link LineHeads#serve}.
 */
public final class TaskQueue {
  /** The pause before a returned task is awarded again, in ms. */
  private static final long PAUSE_AFTER_RETURN = 20;

  /** How many of the tasks that wait for one worker are looked at for each entry. */
  private static final int MAX_RESERVED_AT_ONCE = 200;

  /** How many retries that hold out for other workers are passed over for each entry. */
  private static final int MAX_PASSED_OVER = 100;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Pauses pauses;

  private final AttemptTimeouts timeouts;
  private final Winners winners;
  private final LedgerState state;
  private final long maxHeldBytes;
  private final LineHeads lines;
  private final Markets markets;
  private final WaitReasons reasons;
  private final Claims claims;
  private final Timers returned = new Timers();
  private final WorkerCaches caches;
  private final Reservations reservations;

  /** The tasks that {@link #assignTo} has placed. Idle peers must not take them over. */
  private final Set<String> pinned = new HashSet<>();

  /** The tasks that watching programs have won, and that wait a moment for their claims. */
  private final Map<String, ProgramBid> promised = new LinkedHashMap<>();

  /** The size of the tasks whose awards are not committed yet. */
  private long awardingBytes;

  TaskQueue(
      Books books,
      Markets markets,
      Claims claims,
      WorkerCaches caches,
      KeyBatches batches,
      AttemptTimeouts timeouts) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.pauses = books.pauses();

    this.timeouts = timeouts;
    this.winners = new Winners(books.state(), markets, claims, caches, batches);
    this.state = books.state();
    this.maxHeldBytes = books.settings().maxHeldBytes() / books.ledger().count();
    this.lines = books.queues().of(Line.Purpose.WORKER);
    this.markets = markets;
    this.reasons = new WaitReasons(books, markets);
    this.claims = claims;
    this.caches = caches;
    this.reservations = new Reservations(caches, lines, markets);
  }

  public WorkerCaches caches() {
    return caches;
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
    markets.learning().forget(task.id());
  }

  /** Returns whether the heap of the replicas has room for one more held task. */
  private boolean hasRoom() {
    return state.heldBytes() + awardingBytes < maxHeldBytes;
  }

  /**
   * Chooses the worker of a task that is not in a line yet. Returns empty if the task has to wait
   * for anything, such as earlier tasks for the same workers.
   *
   * @param bytes the approximate size of the award
   * @param isForPrograms false if the task must first go into its line before a program may get it
   */
  public Optional<Winner> choose(String id, TaskSpec spec, long bytes, boolean isForPrograms) {
    Market market = markets.of(spec.requirement());
    if (!mayStart(spec)
        || lines.hasDue(spec.requirement(), market.isByHash() ? HashPlacement.shardOf(id) : 0)) {
      return Optional.empty();
    }
    return market
        .choose(id)
        .filter(it ->
            it instanceof WorkerAccount
                || (isForPrograms && it.hasRoom(market.requirement().kind()) && !hasTaskFor(it)))
        .map(it -> winners.sell(market, id, it, bytes, BidView.Fate.WON));
  }

  private boolean mayStart(TaskSpec spec) {
    return spec.notBefore() <= clock.wall()
        && spec.after().isEmpty()
        && spec.limit().isEmpty()
        && hasRoom();
  }

  private boolean hasTaskFor(Contender program) {
    return !lines.due(it -> markets.of(it).has(program)).isEmpty()
        || reservations.pools().stream().anyMatch(it -> program.is(it.worker()));
  }

  /**
   * Returns whether a task that has not started should leave its peer: too many tasks wait there,
   * or another worker could start it. A task stays with its cached history, unless that peer is hot
   * or rests.
   */
  boolean shouldRecall(TaskRow task, WorkerAccount holder) {
    Market market = markets.of(task.requirement());
    boolean staysWithCache =
        caches.isFromCache(task.id()) && !market.bidsOf(holder.id(), task.id()).isEmpty();
    return !pinned.contains(task.id())
        && (holder.isOverbooked(task.kind())
            || (!staysWithCache && market.canStartElsewhere(task.id(), holder)));
  }

  /** Awards tasks to workers that have room, and answers the claims whose wait is over. */
  public void assign() {
    claims.byId().forEach(this::assignById);
    List.copyOf(promised.keySet()).forEach(this::assignPromised);
    reservations.pools().forEach(this::assignReserved);
    List<String> passedOver = new ArrayList<>(0);
    lines.serve(it -> markets.of(it).isOpen(), task -> hasRoom() && offer(task, passedOver));
    passedOver.forEach(lines::release);
    reservations.pools().forEach(this::assignReserved);
    claims.settle();
  }

  /** Offers the head of a line to its workers, and returns whether the next task may follow. */
  private boolean offer(Place task, List<String> passedOver) {
    String id = task.position().id();
    Market market = markets.of(task.line().requirement());
    Optional<Contender> winner = market.choose(id);
    if (winner.isPresent()) {
      if (reservations.keepFrom(winner.get(), market, id, clock.steady())) {
        // At once if possible, or later tasks would take each permit of a shared limit first.
        awardToAny(task, market.bidsOf(caches.holderOf(id).orElseThrow().worker(), id));
      } else if (!awardOrWake(task, winner.get(), BidView.Fate.WON)) {
        lines.withhold(id);
        promised.put(id, (ProgramBid) winner.get());
      }
      return true;
    } else if (market.isOpen()
        && markets.learning().holdsOut(id)
        && passedOver.size() < MAX_PASSED_OVER) {
      lines.withhold(id);
      passedOver.add(id);
      return true;
    }
    return false;
  }

  /** Awards a task if the worker has room, and returns whether so. Wakes a program that watches. */
  private boolean awardOrWake(Place task, Contender worker, BidView.Fate how) {
    Market market = markets.of(task.line().requirement());
    Position position = task.position();
    if (worker.hasRoom(market.requirement().kind())) {
      award(
          position,
          winners.sell(market, position.id(), worker, winners.bytesFor(worker, position), how),
          true);
      return true;
    } else if (worker instanceof ProgramBid it) {
      claims.wake(it);
    }
    return false;
  }

  /** Awards the tasks that wait for one worker, and gives up those that it should not have. */
  private void assignReserved(Reservations.Pool pool) {
    WorkerId worker = pool.worker();
    for (String id : reservations.of(pool, MAX_RESERVED_AT_ONCE)) {
      Optional<Place> place = duePlace(id);
      List<Contender> bids =
          place.map(it -> markets.of(it.line().requirement()).bidsOf(worker, id)).orElse(List.of());
      if (bids.isEmpty()) {
        reservations.giveUp(id);
      } else if (!awardToAny(place.get(), bids) && worker.isOutside()) {
        return; // only a peer may still have room for another kind
      }
    }
  }

  private void assignPromised(String id) {
    ProgramBid program = promised.get(id);
    Optional<Place> place =
        duePlace(id).filter(it -> hasRoom() && markets.of(it.line().requirement()).has(program));
    if (place.isPresent() && program.claimWithRoom().isPresent()) {
      awardOrWake(place.get(), program, BidView.Fate.WON);
    } else if (place.isEmpty() || !program.isOnItsWay()) {
      promised.remove(id);
      lines.release(id);
    }
  }

  private Optional<Place> duePlace(String id) {
    return waitingTask(id)
        .filter(it -> state.hasPermitFor(it, clock.steady()))
        .flatMap(TaskRow::turn)
        .filter(it -> it.isDue(clock.stamp()));
  }

  private boolean awardToAny(Place task, List<Contender> bids) {
    for (Contender bid : bids) {
      if (hasRoom() && awardOrWake(task, bid, BidView.Fate.CACHED)) {
        return true;
      }
    }
    return false;
  }

  /** Serves a claim for one task, whatever the program's capabilities and its record are. */
  private void assignById(OpenClaim open) {
    Optional<Place> place =
        open.claim
            .wanted()
            .task()
            .flatMap(this::waitingTask)
            .filter(it -> !pauses.isPaused(it.kind()) && !it.kind().equals(Wanted.VOTE_KIND))
            .filter(this::mayGetPermits)
            .filter(it ->
                !TaskRow.Unfit.isAmong(
                    Requirement.fromBytes(it.requirement()).avoided(), open.claim.worker()))
            .flatMap(it -> it.isBehindInLane() ? it.ownTurn() : it.turn())
            .filter(it -> it.isDue(clock.stamp()));
    if (place.isPresent()
        && hasRoom()
        && !open.isWatch()
        && !markets.programs().isDrainedAndEmpty(open.bid)) {
      Position task = place.get().position();
      markets.picked(task.id(), Requirement.kindOf(place.get().line().requirement()), open.bid);
      award(
          task,
          claims.pledge(open, winners.bytesFor(open.bid, task)),
          !place.get().line().isFair());
    }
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
        markets.peers().findPresent(peer).filter(it -> it.kinds().contains(task.kind()));
    if (worker.isEmpty()) {
      return Optional.of(
          "the peer is away, or has no handler for kind '%s'".formatted(task.kind()));
    } else if (task.isBlocked(clock.steady())
        || pauses.isPaused(task.kind())
        || !state.hasPermitFor(task, clock.steady())) {
      return view(task).why();
    }
    pinned.add(id);
    markets.assigned(id);
    Winner winner = winners.pledge(worker.get(), task.kind());
    award(
        task.ownTurn().orElseThrow().position(),
        new Winner(winner.worker(), winner.committed().andThen(any -> then.run())),
        task.spec().tenant().isEmpty());
    return Optional.empty();
  }

  private Optional<TaskRow> waitingTask(String id) {
    return state
        .findBrief(id)
        .filter(it -> it.record().isOpen() && !it.record().isHeld())
        .filter(any -> !lines.isWithheld(id) || reservations.has(id) || promised.containsKey(id));
  }

  /**
   * Awards the next task of a key in the entry that ends the key's head, which saves one commit for
   * each task. The state refuses the award if that end does not count.
   */
  void awardNext(String id, int stateBytes) {
    Optional<TaskRow> next = waitingTask(id);
    Optional<Position> position = next.flatMap(TaskRow::ownTurn).map(Place::position);
    if (position.isPresent()) {
      long bytes = next.get().record().largeBytes() + position.get().bytes() + stateBytes;
      choose(id, next.get().spec(), bytes, true).ifPresent(it -> award(position.get(), it, true));
    }
  }

  /**
   * Records in the log that a task is awarded to a worker.
   *
   * @param isInTurn false for a tenant's task that was chosen by its id
   */
  private void award(Position task, Winner winner, boolean isInTurn) {
    promised.remove(task.id());
    reservations.take(task.id(), clock.steady());
    lines.withhold(task.id());
    awardingBytes += task.bytes();
    Runnable refund = lines.countStart(task.id());
    Draft draft = drafts.latestForAward(task);
    if (isInTurn) {
      draft.entry.add(new Change.Award(task.id(), winner.worker()));
    } else {
      draft.entry.add(new Change.Award(task.id(), winner.worker(), false));
    }
    draft.then(verdict -> {
      lines.release(task.id());
      awardingBytes -= task.bytes();
      if (verdict != Verdict.DONE) {
        refund.run();
      } else if (winner.worker().isOutside()) {
        timeouts.started(task.id(), clock.wall());
      }
      winner
          .committed()
          .accept(
              state
                  .heldTask(task.id())
                  .map(TaskRow::record)
                  .filter(any -> verdict == Verdict.DONE));
    });
  }

  private boolean mayGetPermits(TaskRow task) {
    return task.permit().isShelved()
        || state.hasPermitFor(task, clock.steady())
        || (task.isBehindInLane() && state.needsOtherLedger(task));
  }

  /** Returns the first tasks of each line that wait only for a worker. */
  public List<Place> due(Predicate<Requirement> isWanted, int limit) {
    return lines.due(
        bytes -> {
          Requirement requirement = markets.of(bytes).requirement();
          return isWanted.test(requirement) && !pauses.isPaused(requirement.kind());
        },
        limit);
  }

  /**
   * Returns the first tasks that the claims of a session would get, in their order.
   *
   * @param kinds the kinds that the session looks for
   */
  public List<Place> dueFor(
      String session, Set<String> kinds, Predicate<Requirement> isWanted, int limit) {
    return markets.offeredTo(
        session,
        kinds,
        due(isWanted, limit + MAX_PASSED_OVER).stream().sorted(Place.BY_RANK).toList());
  }

  /** Returns the view of a task without a worker, with the reason why it waits. */
  public TaskView view(TaskRow task) {
    if (state.defects().isParked(task) && !task.isAbandoned()) {
      String why =
          "it waits for a fix, and is tried again by itself: "
              + task.record().tries().lastAttempt().orElseThrow().text();
      return new TaskView(task.record(), 0, Optional.empty(), Optional.of(why), WaitCode.FIX);
    }
    Optional<String> obstacle = Obstacles.of(task, state, clock.stamp());
    WaitReasons.Why ofWorkers = reasons.of(task.id(), task.requirement());
    WaitCode code = ofWorkers.code();
    String why;
    if (obstacle.isEmpty() || code == WaitCode.NO_SLOTS) {
      why = obstacle.map(it -> it + "; ").orElse("") + ofWorkers.text();
    } else {
      why = obstacle.get();
      code = WaitCode.OTHER;
    }
    return new TaskView(task.record(), 0, Optional.empty(), Optional.of(why), code);
  }
}
