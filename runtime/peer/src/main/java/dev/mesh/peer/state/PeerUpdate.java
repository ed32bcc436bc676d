package dev.mesh.peer.state;

import dev.mesh.events.PeerMode;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.partition.PartitionJudge;
import dev.mesh.protocols.partition.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Something that changed at this peer. Each update carries the whole new value, so only the latest
 * of its kind counts (for replicas: the latest of each group). {@link PeerUpdates} delivers the
 * updates.
 */
public sealed interface PeerUpdate {

  /** The peer knows a newer directory. */
  record DirectoryChanged(Directory directory) implements PeerUpdate {}

  /** The failure detector has new results. */
  record HealthChanged(HealthReport report) implements PeerUpdate {}

  /**
   * Peers have announced that they are stopping.
   *
   * @param incarnations for each stopping peer, the incarnation that ends
   */
  record PeersStopping(Map<PeerId, Long> incarnations) implements PeerUpdate {
    public PeersStopping {
      incarnations = Map.copyOf(incarnations);
    }
  }

  /**
   * The {@link PartitionJudge} has a new result.
   *
   * @param side the largest set of registered peers that all hear each other ({@link
   *     PartitionJudge#side})
   * @param reachable the cluster members that this peer reaches ({@link PartitionJudge#reachable})
   */
  record PartitionJudged(Verdict verdict, Set<PeerId> side, Set<PeerId> reachable)
      implements PeerUpdate {
    /** The value until the first judgement. */
    public static final PartitionJudged NOT_JUDGED =
        new PartitionJudged(Verdict.NOT_JUDGED, Set.of(), Set.of());

    public PartitionJudged {
      side = Set.copyOf(side);
      reachable = Set.copyOf(reachable);
    }
  }

  /** Gossip has brought new facts, each written by the peer that it describes. */
  record FactsChanged(HashTree<PeerFacts> facts) implements PeerUpdate {}

  /** This peer's neighbours in the overlay have changed. */
  record NeighboursChanged(List<PeerId> neighbours) implements PeerUpdate {
    public NeighboursChanged {
      neighbours = List.copyOf(neighbours);
    }
  }

  /**
   * Reputations were computed again. Scores are from 0 to 1; unknown peers are absent.
   *
   * @param scores the reputation of every peer, this one included
   * @param opinions this peer's own observations, which gossip passes on
   * @param distrusted the peers to avoid as neighbours and as gossip partners
   */
  record ReputationsChanged(
      Map<PeerId, Double> scores, Map<PeerId, Double> opinions, Set<PeerId> distrusted)
      implements PeerUpdate {
    /** The value until the first observation. */
    public static final ReputationsChanged NONE =
        new ReputationsChanged(Map.of(), Map.of(), Set.of());

    public ReputationsChanged {
      scores = Map.copyOf(scores);
      opinions = Map.copyOf(opinions);
      distrusted = Set.copyOf(distrusted);
    }
  }

  /** The peers that should get no further groups to lead, because of their latest round trips. */
  record DoubtsChanged(Set<PeerId> doubtful) implements PeerUpdate {
    public DoubtsChanged {
      doubtful = Set.copyOf(doubtful);
    }
  }

  /** A replica of this peer has a new status. */
  record ReplicaChanged(GroupStatus status) implements PeerUpdate {}

  /** This peer no longer holds a replica of the group. */
  record ReplicaRemoved(GroupId group) implements PeerUpdate {}

  /**
   * This peer's mode, or the reason for the mode, has changed.
   *
   * @param detail what the peer waits for, or why it is read-only; empty in normal mode
   */
  record ConditionChanged(PeerMode mode, String detail) implements PeerUpdate {}
}
