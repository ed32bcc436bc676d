package dev.mesh.protocols.placement;

import java.util.List;
import java.util.Optional;

/**
 * Chooses the peer with the highest score: a weighted sum of capability match, free capacity, past
 * performance and free resources. Past performance is the peer's reputation times the score of its
 * {@link Performance} for the task's kind.
 */
public final class Auction implements PlacementRule {
  private final AuctionWeights weights;

  public Auction(AuctionWeights weights) {
    this.weights = weights;
  }

  @Override
  public <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    double fastestMillis = fastestMillis(candidates);
    return Highest.of(taskId, candidates, it -> score(it, fastestMillis));
  }

  private static double fastestMillis(List<? extends Candidate<?>> candidates) {
    double fastest = Double.POSITIVE_INFINITY;
    for (Candidate<?> candidate : candidates) {
      fastest = Math.min(fastest, candidate.performance().runMillis().orElse(fastest));
    }
    return fastest;
  }

  /** Returns the score of a candidate, 0 to 1. */
  double score(Candidate<?> candidate, double fastestMillis) {
    Bidder bidder = candidate.bidder();
    return weights.capability() * candidate.match()
        + weights.capacity() * bidder.freeCapacity(candidate.kind())
        + weights.performance() * bidder.reputation() * candidate.performance().score(fastestMillis)
        + weights.resources() * bidder.resources();
  }
}
