package dev.mesh.protocols.placement;

import dev.mesh.protocols.StableHash;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/** Chooses the candidate with the highest score. */
final class Highest {
  private Highest() {}

  /**
   * Chooses a candidate. In a tie, the better capability match wins, then the earlier {@link
   * Bidder#turn}, and then the lower hash of task id and name.
   *
   * @param tie how far a score may lie below the highest one, and still be tied with it
   */
  static <B extends Bidder> Optional<B> of(
      String taskId,
      List<Candidate<B>> candidates,
      Predicate<Candidate<B>> takesPart,
      double tie,
      ToDoubleFunction<Candidate<B>> score) {
    double[] scores = new double[candidates.size()];
    double highest = 0;
    for (int i = 0; i < scores.length; i++) {
      Candidate<B> it = candidates.get(i);
      scores[i] = takesPart.test(it) ? score.applyAsDouble(it) : Double.NEGATIVE_INFINITY;
      highest = Math.max(highest, scores[i]);
    }
    Candidate<B> best = null;
    for (int i = 0; i < scores.length; i++) {
      if (scores[i] >= highest - tie
          && (best == null || precedes(taskId, candidates.get(i), best))) {
        best = candidates.get(i);
      }
    }
    return best == null ? Optional.empty() : Optional.of(best.bidder());
  }

  private static boolean precedes(String taskId, Candidate<?> one, Candidate<?> other) {
    if (one.match() != other.match()) {
      return one.match() > other.match();
    } else if (one.bidder().turn() != other.bidder().turn()) {
      return one.bidder().turn() < other.bidder().turn();
    }
    return StableHash.of(taskId, one.bidder().peer().value())
        < StableHash.of(taskId, other.bidder().peer().value());
  }
}
