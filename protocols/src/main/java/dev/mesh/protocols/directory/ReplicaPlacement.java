package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.List;

/**
 * Chooses the peers that hold the replicas of a group: the group's owner on the {@link Ring} and
 * the peers that follow it, in different zones if possible.
 *
 * <p>A group has 5 replicas in a mesh of 5 or more peers, 3 in a mesh of 3 or 4, and otherwise one
 * on each peer. Therefore, in a mesh of up to 6 peers, any majority of the peers holds a majority
 * of every group's replicas. With 3 replicas on 5 peers, 3 in 10 groups would stop when 2 peers
 * fail together. The ledgers of a mesh that has several are placed by {@link LedgerPlacement}.
 */
public final class ReplicaPlacement {
  static final int SMALL = 3;
  static final int FULL = 5;

  private ReplicaPlacement() {}

  /** Returns the peers that hold {@code group}, its owner first; empty if the ring is empty. */
  public static List<PeerId> of(GroupId group, Ring ring) {
    return ring.successors(group.toString(), replicationFactor(ring.peers().size()));
  }

  /**
   * Returns the number of replicas of each group in a mesh of {@code peers}. It is never 4, because
   * a group of 4 tolerates no more failures than a group of 3.
   */
  static int replicationFactor(int peers) {
    return peers >= FULL ? FULL : Math.min(peers, SMALL);
  }
}
