package dev.mesh.protocols.placement;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the peer with the best capability match; among equal matches, the one with most free
 * capacity.
 */
public final class CapabilityPlacement implements ScoringRule {
  /**
   * The weight of free capacity. It is so small that capacity only breaks ties: with up to 20
   * capabilities and weights up to 100, two different match scores always differ by more than this
   * value.
   */
  private static final double CAPACITY_SHARE = 1e-4;

  @Override
  public <B extends Bidder> Optional<B> choose(
      String taskId, List<Candidate<B>> candidates, Predicate<Candidate<B>> takesPart) {
    return Highest.of(
        taskId,
        candidates,
        takesPart,
        /* tie= */ 0,
        candidate ->
            candidate.match() + CAPACITY_SHARE * candidate.bidder().freeCapacity(candidate.kind()));
  }
}
