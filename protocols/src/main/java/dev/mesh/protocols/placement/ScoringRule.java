package dev.mesh.protocols.placement;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A rule that chooses by a score, so that it can also compare workers that have no room yet. */
public interface ScoringRule extends PlacementRule {
  /** Returns the best of the candidates that take part. */
  <B extends Bidder> Optional<B> choose(
      String taskId, List<Candidate<B>> candidates, Predicate<Candidate<B>> takesPart);

  @Override
  default <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    return choose(taskId, candidates, Candidate::hasRoom);
  }
}
