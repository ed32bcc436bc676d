package dev.mesh.protocols.majority;

import dev.mesh.protocols.PeerId;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * A model of Pekko's cluster, as one member knows it. Members gossip their states and merge them. A
 * "life" is one run of a peer's actor system. A life that was removed never becomes a member again.
 *
 * @param id differs between clusters that were formed separately
 * @param members the members and the life of each
 * @param removed the latest removed life of each peer
 */
record ClusterState(long id, Map<PeerId, Long> members, Map<PeerId, Long> removed) {

  static ClusterState formedBy(long id, PeerId first, long life) {
    return new ClusterState(id, Map.of(first, life), Map.of());
  }

  ClusterState with(PeerId joining, long life) {
    return merge(new ClusterState(id, Map.of(joining, life), Map.of()));
  }

  ClusterState without(Collection<PeerId> gone) {
    Map<PeerId, Long> lives = new TreeMap<>(members);
    lives.keySet().retainAll(gone);
    return merge(new ClusterState(id, Map.of(), lives));
  }

  ClusterState merge(ClusterState other) {
    Map<PeerId, Long> allRemoved = latest(removed, other.removed);
    Map<PeerId, Long> allMembers = latest(members, other.members);
    allMembers.entrySet().removeIf(it -> hasRemoved(allRemoved, it.getKey(), it.getValue()));
    return new ClusterState(id, allMembers, allRemoved);
  }

  private static Map<PeerId, Long> latest(Map<PeerId, Long> some, Map<PeerId, Long> others) {
    Map<PeerId, Long> latest = new TreeMap<>(some);
    others.forEach((peer, life) -> latest.merge(peer, life, Math::max));
    return latest;
  }

  boolean hasRemoved(PeerId peer, long life) {
    return hasRemoved(removed, peer, life);
  }

  private static boolean hasRemoved(Map<PeerId, Long> removed, PeerId peer, long life) {
    return removed.getOrDefault(peer, 0L) >= life;
  }
}
