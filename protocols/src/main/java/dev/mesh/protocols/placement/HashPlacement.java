package dev.mesh.protocols.placement;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Ring;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the owner of the task's id on the ring: the first candidate after the id. If the owner is
 * busy, the task waits. Placement thus depends only on the task's id and the set of candidates.
 */
public final class HashPlacement implements PlacementRule {
  private final Ring ring;

  public HashPlacement(Ring ring) {
    this.ring = ring;
  }

  @Override
  public <B extends Bidder> Optional<B> choose(String taskId, List<Candidate<B>> candidates) {
    return owner(taskId, candidates).filter(Bidder::hasRoom);
  }

  /** Returns the owner, even if it has no room; empty if no candidate is on the ring. */
  public <B extends Bidder> Optional<B> owner(String taskId, List<Candidate<B>> candidates) {
    for (Iterator<PeerId> peers = ring.clockwise(taskId).iterator(); peers.hasNext(); ) {
      PeerId next = peers.next();
      for (Candidate<B> candidate : candidates) {
        if (candidate.bidder().peer().equals(next)) {
          return Optional.of(candidate.bidder());
        }
      }
    }
    return Optional.empty();
  }
}
