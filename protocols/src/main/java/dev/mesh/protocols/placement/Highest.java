package dev.mesh.protocols.placement;

import dev.mesh.protocols.StableHash;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/** Chooses the candidate with the highest score among those with room. */
final class Highest {
  private Highest() {}

  /**
   * Chooses a candidate. If scores are equal, the lower hash of task id and peer id wins, so that
   * ties spread over the peers.
   */
  static <B extends Bidder> Optional<B> of(
      String taskId, List<Candidate<B>> candidates, ToDoubleFunction<Candidate<B>> score) {
    B best = null;
    double highest = 0;
    for (Candidate<B> candidate : candidates) {
      if (candidate.bidder().hasRoom(candidate.kind())) {
        double reached = score.applyAsDouble(candidate);
        if (best == null
            || reached > highest
            || (reached == highest && precedes(taskId, candidate.bidder(), best))) {
          best = candidate.bidder();
          highest = reached;
        }
      }
    }
    return Optional.ofNullable(best);
  }

  private static boolean precedes(String taskId, Bidder one, Bidder other) {
    return StableHash.of(taskId, one.peer().value()) < StableHash.of(taskId, other.peer().value());
  }
}
