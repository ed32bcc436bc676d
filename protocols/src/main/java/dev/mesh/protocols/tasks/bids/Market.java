package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Auction;
import dev.mesh.protocols.placement.AuctionWeights;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.CapabilityPlacement;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Score;
import dev.mesh.protocols.placement.ScoringRule;
import dev.mesh.protocols.tasks.activity.BidView;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The workers that may run the tasks with one requirement, and the choice among them. These rules
 * narrow the field in turn, each only if a worker is left:
 *
 * <ol>
 *   <li>A worker that rests gets only probes, see {@link KindRecord} and {@link Rest}.
 *   <li>A retry avoids the workers at which its task has failed, see {@link Learning}.
 *   <li>A hot machine gives way to a cold one with a free slot, see {@link Heat}.
 *   <li>A worse match of capabilities gives way to a program that is about to ask.
 * </ol>
 *
 * <p>The task's placement then chooses, usually by the {@link Auction}. No rule applies to
 * placement by hash.
 */
public final class Market {
  private static final Auction AUCTION = new Auction(AuctionWeights.DEFAULT);
  private static final ScoringRule CAPABILITY = new CapabilityPlacement();

  /** A retry waits only for a program that was active so recently. */
  private static final long RETRY_SILENCE_MILLIS = 1_000;

  private final Requirement requirement;
  private final String kind;
  private final List<Candidate<Contender>> all;
  private final List<Candidate<Contender>> peers;
  private final List<Candidate<Contender>> programs;
  private final HashPlacement ring;
  private final Learning learning;
  private final LedgerClock clock;

  Market(
      Requirement requirement,
      List<Contender> workers,
      HashPlacement ring,
      Learning learning,
      LedgerClock clock) {
    this.requirement = requirement;
    this.kind = requirement.kind();
    this.all = Candidate.among(workers, requirement);
    this.peers = only(all, it -> it instanceof WorkerAccount);
    this.programs = only(all, it -> it instanceof ProgramBid);
    this.ring = ring;
    this.learning = learning;
    this.clock = clock;
  }

  public Requirement requirement() {
    return requirement;
  }

  List<Candidate<Contender>> candidates() {
    return all;
  }

  public boolean isByHash() {
    return requirement.way() == Requirement.Way.HASH;
  }

  Optional<Contender> ownerByHash(String id) {
    return ring.owner(id, peers);
  }

  public boolean has(Contender worker) {
    return any(all, it -> it == worker);
  }

  /** Returns whether any worker takes a task now, or in a moment. */
  public boolean isOpen() {
    return any(all, this::isAvailable);
  }

  private boolean isAvailable(Contender worker) {
    return worker.hasRoom(kind) || worker.isExpected();
  }

  /**
   * Returns the worker that should get a task; empty if the task should wait. That may be a program
   * that only watches, unless a program with a claim would win without it.
   */
  public Optional<Contender> choose(String id) {
    Optional<Contender> owner = isByHash() ? ring.choose(id, peers) : Optional.empty();
    if (owner.isPresent()) {
      return owner;
    }
    ScoringRule rule = requirement.way() == Requirement.Way.CAPABILITY ? CAPABILITY : AUCTION;
    List<Candidate<Contender>> field = field(id);
    Optional<Contender> best = rule.choose(id, field);
    return best.orElse(null) instanceof ProgramBid || !any(programs, Market::watches)
        ? best
        : rule.choose(id, field, it -> it.bidder().hasRoom(kind) || watches(it.bidder()));
  }

  private static boolean watches(Contender worker) {
    return worker instanceof ProgramBid it && it.watch().isPresent();
  }

  /**
   * Returns the bids of a worker that has cached a task's history, unless the task should leave it.
   */
  public List<Contender> bidsOf(WorkerId holder, String id) {
    return field(id).stream().map(Candidate::bidder).filter(it -> it.is(holder)).toList();
  }

  /**
   * Returns whether a worker other than {@code holder} should and could start a task. A program
   * that only polls, watches or picks counts if the holder would not queue the task again.
   */
  public boolean canStartElsewhere(String id, WorkerAccount holder) {
    Predicate<Contender> isFree =
        holder.offersQueue(kind) ? it -> it.hasFreeSlot(kind) : it -> it.hasSpareSlot(kind);
    return !isByHash() && any(field(id), it -> it != holder && isFree.test(it));
  }

  /**
   * Returns whether the rules for rests and retries would give a task to a program, if that program
   * asked for one now.
   */
  boolean wouldGive(Contender program, String id) {
    if (isByHash()) {
      return true;
    }
    learning.holdsOut(id);
    Optional<FailedTries> failures = learning.failuresOf(id);
    if (restOf(program).isPresent()) {
      return isProbeDue(program, failures);
    }
    List<Candidate<Contender>> working =
        hasRests() ? only(all, it -> it.rest(kind).isEmpty()) : all;
    return failures
        .filter(it -> it.has(program) || (it.savesLastRetry() && program.hasFailedLately(kind)))
        .map(it -> awaited(working, it))
        .map(awaited -> awaited.isEmpty() || any(awaited, it -> it == program))
        .orElse(true);
  }

  /** Returns the rest of a worker, if a sound one stands in for it in this market. */
  Optional<Rest> restOf(Contender worker) {
    return worker.rest(kind).filter(any -> !isByHash() && any(all, it -> it.isSound(kind)));
  }

  // ---- the rules

  private List<Candidate<Contender>> field(String id) {
    if (isByHash()) {
      return programs;
    } else if (all.size() <= 1) {
      return all;
    }
    Optional<FailedTries> failures = learning.failuresOf(id);
    List<Candidate<Contender>> field = withoutResting(failures);
    if (failures.isPresent()) {
      List<Candidate<Contender>> awaited = awaited(field, failures.get());
      field = awaited.isEmpty() ? field : awaited;
    }
    return withoutWorseThanExpected(withoutHot(field));
  }

  /** A retry may be the last one of its task, so it is a probe only if no other worker is free. */
  private List<Candidate<Contender>> withoutResting(Optional<FailedTries> failures) {
    if (!hasRests()) {
      return all;
    }
    List<Candidate<Contender>> working =
        only(
            all,
            it ->
                it.rest(kind).isEmpty() || failures.filter(task -> task.staysWith(it)).isPresent());
    double match = bestMatch(working, this::isAvailable);
    List<Candidate<Contender>> probes =
        all.stream()
            .filter(it ->
                (failures.isEmpty() || match < 0)
                    && it.match() >= match
                    && isAvailable(it.bidder())
                    && isProbeDue(it.bidder(), failures))
            .toList();
    return probes.isEmpty() ? working : probes;
  }

  private boolean hasRests() {
    return any(all, it -> it.rest(kind).isPresent()) && any(all, it -> it.isSound(kind));
  }

  private SoundWorkers soundAmong(List<Candidate<Contender>> field) {
    return SoundWorkers.among(field.stream().map(Candidate::bidder), kind);
  }

  private boolean isProbeDue(Contender worker, Optional<FailedTries> failures) {
    return worker
        .rest(kind)
        .filter(it -> it.dueProbes(clock.steady()) > 0)
        .filter(it ->
            failures.isEmpty()
                || (it.isProbeLeftOver(clock.steady())
                    && failures.get().mayProbe(it, soundAmong(all), clock)))
        .isPresent();
  }

  /**
   * Returns the workers that are new to a task; empty if the task does not wait for them. A saved
   * retry also avoids those that have lately failed another task. They may be broken, too, and
   * retries are no evidence that would rest them. A task that cannot survive another crash rather
   * returns to a worker at which it has failed than goes to one that may crash.
   */
  private List<Candidate<Contender>> awaited(
      List<Candidate<Contender>> field, FailedTries failures) {
    List<Candidate<Contender>> safe =
        only(field, it -> !failures.mayCrashAt(it) && it.wasActiveWithin(RETRY_SILENCE_MILLIS));
    List<Candidate<Contender>> untried = only(safe, it -> !failures.has(it));
    if (failures.savesLastRetry()) {
      List<Candidate<Contender>> succeeding = only(untried, it -> !it.hasFailedLately(kind));
      if (failures.mayWait(soundAmong(succeeding), clock)) {
        return succeeding;
      }
    }
    if (any(untried, this::isAvailable) || failures.mayWait(soundAmong(untried), clock)) {
      return untried;
    }
    return failures.isNextCrashLast()
            && (any(safe, this::isAvailable) || failures.mayOutwaitCrashes(soundAmong(safe), clock))
        ? safe
        : List.of();
  }

  private List<Candidate<Contender>> withoutHot(List<Candidate<Contender>> field) {
    if (!any(field, Market::isHot)) {
      return field;
    }
    double match =
        bestMatch(
            field,
            it ->
                Heat.of(it.cpuPercent()) == Heat.COLD && (it.hasFreeSlot(kind) || it.isExpected()));
    return field.stream().filter(it -> !isHot(it.bidder()) || it.match() > match).toList();
  }

  private static boolean isHot(Contender worker) {
    return Heat.of(worker.cpuPercent()) == Heat.HOT;
  }

  private List<Candidate<Contender>> withoutWorseThanExpected(List<Candidate<Contender>> field) {
    if (requirement.capabilities().isEmpty()) {
      return field;
    }
    double match = bestMatch(field, it -> it.isExpected() && !it.hasRoom(kind));
    return field.stream().filter(it -> it.match() >= match).toList();
  }

  /** Returns the best match of some workers; -1 if there are none. */
  private static double bestMatch(List<Candidate<Contender>> field, Predicate<Contender> test) {
    return field.stream()
        .filter(it -> test.test(it.bidder()))
        .mapToDouble(Candidate::match)
        .max()
        .orElse(-1);
  }

  private static List<Candidate<Contender>> only(
      List<Candidate<Contender>> field, Predicate<Contender> test) {
    return field.stream().filter(it -> test.test(it.bidder())).toList();
  }

  private static boolean any(List<Candidate<Contender>> field, Predicate<Contender> test) {
    for (Candidate<Contender> it : field) {
      if (test.test(it.bidder())) {
        return true;
      }
    }
    return false;
  }

  // ---- for people

  /** Returns all bids for a task. The winner, if there is one, has the fate {@code won}. */
  List<BidView> bids(String id, Optional<Contender> winner, BidView.Fate won) {
    List<Candidate<Contender>> field = isByHash() ? all : field(id);
    List<Score> scores = AUCTION.scores(all);
    List<BidView> bids = new ArrayList<>(all.size());
    for (int i = 0, next = 0; i < all.size(); i++) {
      Contender worker = all.get(i).bidder();
      boolean isInField = next < field.size() && field.get(next).bidder() == worker;
      next += isInField ? 1 : 0;
      if (!(worker instanceof ProgramBid it && it.hasLeft())) {
        bids.add(
            new BidView(
                worker.record.name,
                scores.get(i),
                winner.orElse(null) == worker ? won : fateOf(worker, id, isInField)));
      }
    }
    return bids;
  }

  private BidView.Fate fateOf(Contender worker, String id, boolean isInField) {
    if (!isInField && worker.rest(kind).isPresent()) {
      return BidView.Fate.RESTING;
    } else if (!isInField && learning.failuresOf(id).filter(it -> it.has(worker)).isPresent()) {
      return BidView.Fate.FAILED_HERE;
    } else if (!isInField
        && isHot(worker)
        && any(all, it -> Heat.of(it.cpuPercent()) == Heat.COLD)) {
      return BidView.Fate.HOT;
    }
    return isAvailable(worker) ? BidView.Fate.FREE : BidView.Fate.BUSY;
  }
}
