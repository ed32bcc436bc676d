package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Auction;
import dev.mesh.protocols.placement.AuctionWeights;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.CapabilityPlacement;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.PlacementRule;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.heads.LineHeads;
import dev.mesh.protocols.tasks.spec.Place;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Matches the tasks that wait for a worker with the workers: the auction. Each {@link Requirement}
 * has lines of its own, so a task that no worker can run does not block others. The order of the
 * tasks is that of {@link LineHeads#serve}.
 */
final class WaitingTasks {
  private static final PlacementRule AUCTION = new Auction(AuctionWeights.DEFAULT);
  private static final PlacementRule CAPABILITY = new CapabilityPlacement();

  /** The cache of markets is emptied when it has this many more than there are lines. */
  private static final int MORE_MARKETS = 1_000;

  /** The workers that can run the tasks with one requirement; none while the kind is paused. */
  private record Market(
      Requirement requirement, PlacementRule rule, List<Candidate<WorkerAccount>> candidates) {}

  private final LineHeads lines;
  private final Predicate<String> isPaused;
  private final UnaryOperator<String> whyPaused;

  /** The markets by the binary form of their requirements. */
  private final Map<Bytes, Market> markets = new HashMap<>();

  private Collection<WorkerAccount> workers = List.of();
  private HashPlacement ring;

  /**
   * @param isPaused returns whether a kind is paused, so that its tasks must not get a worker
   * @param whyPaused returns the reason for the pause of a kind, as a text for users
   */
  WaitingTasks(
      LineHeads lines,
      HashPlacement ring,
      Predicate<String> isPaused,
      UnaryOperator<String> whyPaused) {
    this.lines = lines;
    this.isPaused = isPaused;
    this.whyPaused = whyPaused;
    this.ring = ring;
  }

  /**
   * Call this after workers have joined, left or changed their offers, and after a kind was paused
   * or resumed.
   */
  void updateWorkers(Collection<WorkerAccount> present, HashPlacement newRing) {
    workers = List.copyOf(present);
    ring = newRing;
    markets.clear();
  }

  /**
   * Chooses the worker for a new task. Returns empty if other tasks wait for the same workers, or
   * no worker has room.
   */
  Optional<WorkerAccount> choose(String id, Bytes requirement) {
    Market market = market(requirement);
    int shard = market.rule() == ring ? HashPlacement.shardOf(id) : 0;
    return lines.hasDue(requirement, shard)
        ? Optional.empty()
        : market.rule().choose(id, market.candidates());
  }

  /** Returns whether the placement of a task allows a peer, which need not be the best one. */
  boolean mayRun(WorkerAccount peer, Bytes requirement) {
    Market market = market(requirement);
    return market.rule() != ring
        && market.candidates().stream().anyMatch(it -> it.bidder() == peer);
  }

  /** Returns whether a worker other than {@code holder} could start a task at once. */
  boolean canStartElsewhere(Bytes requirement, WorkerAccount holder) {
    Market market = market(requirement);
    return market.rule() != ring
        && market.candidates().stream()
            .map(Candidate::bidder)
            .anyMatch(
                worker -> worker != holder && worker.hasFreeSlot(market.requirement().kind()));
  }

  /**
   * Assigns tasks to workers in order, until no worker has room for any waiting task.
   *
   * @param award withholds a task from its line and reserves room at the worker, or returns false
   */
  void assign(BiPredicate<Place, WorkerAccount> award) {
    lines.serve(
        this::hasPeers,
        task -> {
          Market market = market(task.line().requirement());
          Optional<WorkerAccount> winner =
              market.rule().choose(task.position().id(), market.candidates());
          return winner.isPresent() && award.test(task, winner.get());
        });
  }

  private boolean hasPeers(Bytes requirement) {
    return !market(requirement).candidates().isEmpty();
  }

  Optional<Place> firstForPeers() {
    return lines.firstOf(lines.due(this::hasPeers));
  }

  /** Returns the first due tasks of each line whose requirement is wanted and not paused. */
  List<Place> due(Predicate<Requirement> isWanted, int limit) {
    return lines.due(
        bytes -> {
          Requirement requirement = market(bytes).requirement();
          return isWanted.test(requirement) && !isPaused.test(requirement.kind());
        },
        limit);
  }

  private Market market(Bytes bytes) {
    Market known = markets.get(bytes);
    if (known != null) {
      return known;
    } else if (markets.size() > lines.lines() + MORE_MARKETS) {
      markets.clear();
    }
    Requirement requirement = Requirement.fromBytes(bytes);
    List<Candidate<WorkerAccount>> candidates =
        isPaused.test(requirement.kind()) ? List.of() : Candidate.among(workers, requirement);
    Market market = new Market(requirement, rule(requirement.way()), candidates);
    markets.put(Bytes.wrap(bytes.toArray()), market); // the slice would keep a message in the heap
    return market;
  }

  private PlacementRule rule(Requirement.Way way) {
    return switch (way) {
      case AUCTION -> AUCTION;
      case CAPABILITY -> CAPABILITY;
      case HASH -> ring;
    };
  }

  /** Returns the code that belongs to {@link #why}. */
  WaitCode code(Bytes requirement) {
    Market market = market(requirement);
    boolean hasNone = market.candidates().isEmpty() && !isPaused.test(market.requirement().kind());
    return hasNone ? Candidate.codeOfNone(workers, market.requirement()) : WaitCode.OTHER;
  }

  /** Returns the reason why a due task has no worker, as a text for users. */
  String why(String id, Bytes requirement) {
    Market market = market(requirement);
    List<Candidate<WorkerAccount>> candidates = market.candidates();
    if (isPaused.test(market.requirement().kind())) {
      return whyPaused.apply(market.requirement().kind());
    } else if (candidates.isEmpty()) {
      return Candidate.whyNone(workers, market.requirement());
    } else if (market.rule() == ring) {
      return ring.owner(id, candidates)
          .map(it -> "peer " + it.peer() + ", to which the task belongs by hash, is busy")
          .orElse("no peer that can run it is on the hash ring yet");
    } else if (candidates.size() == 1) {
      return "peer "
          + candidates.get(0).bidder().peer()
          + ", the only one that can run it, is busy";
    }
    return "all " + candidates.size() + " peers that can run it are busy";
  }
}
