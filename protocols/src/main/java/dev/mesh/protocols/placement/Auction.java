package dev.mesh.protocols.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the worker with the highest score: a weighted sum of capability match, free capacity,
 * past performance and free resources. Peers and programs outside the mesh get the same score.
 */
public final class Auction implements ScoringRule {
  /** Scores that differ by no more than this are a tie, so that noise starves no worker. */
  private static final double TIE = 0.01;

  private final AuctionWeights weights;

  public Auction(AuctionWeights weights) {
    this.weights = weights;
  }

  @Override
  public <B extends Bidder> Optional<B> choose(
      String taskId, List<Candidate<B>> candidates, Predicate<Candidate<B>> takesPart) {
    double fastestMillis = fastestMillis(candidates);
    return Highest.of(taskId, candidates, takesPart, TIE, it -> score(it, fastestMillis).total());
  }

  /** Returns the score of each candidate, whether or not it has room. */
  public List<Score> scores(List<? extends Candidate<?>> candidates) {
    double fastestMillis = fastestMillis(candidates);
    List<Score> scores = new ArrayList<>(candidates.size());
    candidates.forEach(it -> scores.add(score(it, fastestMillis)));
    return scores;
  }

  private static double fastestMillis(List<? extends Candidate<?>> candidates) {
    double fastest = Double.POSITIVE_INFINITY;
    for (Candidate<?> candidate : candidates) {
      fastest = Math.min(fastest, candidate.performance().runMillis().orElse(fastest));
    }
    return fastest;
  }

  Score score(Candidate<?> candidate, double fastestMillis) {
    Bidder bidder = candidate.bidder();
    return new Score(
        weights.capability() * candidate.match(),
        weights.capacity() * bidder.freeCapacity(candidate.kind()),
        weights.performance() * bidder.pastPerformance(candidate.kind(), fastestMillis),
        weights.resources() * bidder.resources());
  }
}
