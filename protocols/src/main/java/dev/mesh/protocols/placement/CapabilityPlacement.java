package dev.mesh.protocols.placement;

import java.util.List;
import java.util.Optional;

/**
 * Chooses the peer with the best capability match; among equal matches, the one with most free
 * capacity.
 */
public final class CapabilityPlacement implements PlacementRule {
  /**
   * The weight of free capacity. It is so small that capacity only breaks ties: with up to 20
   * capabilities and weights up to 100, two different match scores always differ by more than this
   * value.
   */
  private static final double CAPACITY_SHARE = 1e-4;

  @Override
  public <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    return Highest.of(
        taskId,
        candidates,
        Candidate::hasRoom,
        /* tie= */ 0,
        candidate ->
            candidate.match() + CAPACITY_SHARE * candidate.bidder().freeCapacity(candidate.kind()));
  }
}
