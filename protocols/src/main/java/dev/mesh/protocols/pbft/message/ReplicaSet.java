package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.List;

/**
 * The 3f + 1 replicas of a group, of which f may be faulty in any way.
 *
 * @param groupId the id of the group. All signed content includes this id, so that no signature is
 *     valid in another group
 * @param replicas the replicas, in the order in which they become primary
 */
public record ReplicaSet(Bytes groupId, List<PeerId> replicas) {
  /**
   * The maximum size of a group. A NEW-VIEW grows with the square of the number of replicas, and
   * must fit in one message.
   */
  public static final int MAX_REPLICAS = 22;

  public ReplicaSet {
    replicas = List.copyOf(replicas);
    checkSize(replicas.size());
    if (replicas.stream().distinct().count() != replicas.size()) {
      throw new IllegalArgumentException(
          "%s names a replica twice; name each once".formatted(replicas));
    }
  }

  /** Throws unless a group can have this many replicas. */
  public static void checkSize(int size) {
    if (size < 4 || size % 3 != 1 || size > MAX_REPLICAS) {
      throw new IllegalArgumentException(
          "pBFT needs 3f + 1 replicas, not %s; name 4, 7, 10 or more, up to %s"
              .formatted(size, MAX_REPLICAS));
    }
  }

  /** Returns f + 1. Any f + 1 replicas include at least one correct replica. */
  public int weakQuorum() {
    return replicas.size() / 3 + 1;
  }

  /** Returns 2f + 1. Any two quorums share a correct replica. */
  public int quorum() {
    return 2 * weakQuorum() - 1;
  }

  public PeerId primary(long view) {
    return replicas.get(Math.floorMod(view, replicas.size()));
  }

  public boolean contains(PeerId peer) {
    return replicas.contains(peer);
  }
}
