package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Bidder;
import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.reputation.Reputation;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.Optional;

/**
 * A worker in the auctions of one leader: a peer with its standing bid, or a program with its
 * claims. Both sorts have the same score, and the same record of their tries.
 */
public abstract sealed class Contender implements Bidder permits WorkerAccount, ProgramBid {
  /** A program without a claim and without tasks still counts as present for so long. */
  static final long PRESENT_MILLIS = 5_000;

  /** Runs may take this much longer than those of the fastest worker, because tasks differ. */
  private static final double EQUALLY_FAST = 1.5;

  /** Changes once, when the session of a program turns out to last. */
  TrackRecord record;

  final LedgerClock clock;

  /** When the worker has last won a task, and when the time-outs of its tasks are over. */
  private long wonAt;

  private long mayWorkUntil;

  Contender(TrackRecord record, LedgerClock clock) {
    this.wonAt = clock.steady();
    this.record = record;
    this.clock = clock;
  }

  /** Returns whether an award to this id is one to this worker. */
  public abstract boolean is(WorkerId worker);

  /** Returns whether the worker could start a task at once. */
  abstract boolean hasFreeSlot(String kind);

  /** Returns whether the worker has a free slot for which it will ask in a moment. */
  abstract boolean isExpected();

  /** Returns whether the worker holds or awaits tasks, or has done so within this time. */
  abstract boolean wasActiveWithin(long millis);

  /**
   * Returns whether the worker has a slot that it has offered lately, even if it does not ask now.
   */
  abstract boolean hasSpareSlot(String kind);

  abstract int slots(String kind);

  abstract int cpuPercent();

  /** Returns what the worker itself says of its past runs. */
  abstract Performance toldPerformance(String kind);

  final boolean isPresent() {
    return wasActiveWithin(PRESENT_MILLIS);
  }

  /** Notes an award. During a rest it is a probe, unless the task only goes on at this worker. */
  final void won(String kind, Optional<FailedTries> failures) {
    wonAt = clock.steady();
    if (failures.filter(it -> it.staysWith(this)).isEmpty()) {
      rest(kind).ifPresent(it -> it.probe(clock.steady()));
    }
  }

  /** Notes the end of a task's time-out by the steady clock. Until then, the worker is not hung. */
  public final void mayWorkUntil(long end) {
    mayWorkUntil = Math.max(mayWorkUntil, end);
  }

  private boolean hangs(String kind) {
    long patience = SoundWorkers.patienceFor((long) performance(kind).runMillis().orElse(0));
    return clock.steady() >= Math.max(wonAt + patience, mayWorkUntil) && !hasSpareSlot(kind);
  }

  final Optional<Rest> rest(String kind) {
    return record.find(kind).flatMap(KindRecord::rest);
  }

  /** Returns whether the worker is one of the {@link SoundWorkers}. */
  final boolean isSound(String kind) {
    return isPresent() && !hangs(kind) && record.find(kind).map(KindRecord::isSound).orElse(true);
  }

  final boolean hasFailedLately(String kind) {
    return record.find(kind).filter(KindRecord::hasFailedLately).isPresent();
  }

  @Override
  public final Performance performance(String kind) {
    Optional<KindRecord> seen = record.find(kind);
    return seen.isPresent() ? seen.get().performance() : toldPerformance(kind);
  }

  /**
   * Lets a bad reputation lower the score, unless the worker has just passed its probes. A good one
   * does not raise the score, because new workers would then get no task.
   */
  @Override
  public final double pastPerformance(String kind, double fastestMillis) {
    Performance own = performance(kind);
    double score = own.score(Math.min(own.runMillis().orElse(0), EQUALLY_FAST * fastestMillis));
    Optional<KindRecord> seen = record.find(kind);
    long now = clock.steady();
    if (seen.isEmpty() || !seen.get().hasJustHealed(now)) {
      score *= Math.min(1, reputation() / Reputation.NEUTRAL);
    }
    return seen.isPresent() ? 1 - seen.get().freshness(now) * (1 - score) : score;
  }
}
