package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.StableHash;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Determines which peers observe which. All peers that know the same mesh get the same result.
 *
 * <p>In a mesh of at most {@code observers + 1} peers, all peers observe each other. A larger mesh
 * has {@code observers} rings. Each ring contains all peers in a different order, and a peer is
 * observed by its successor on each ring (Suresh et al. 2018, "Stable and Consistent Membership at
 * Scale with Rapid", §4.1). So the load of a peer does not grow with the mesh. The graph of
 * observers is an expander, on which news reaches all peers after few hops. A peer has fewer
 * observers if it has the same successor on two rings.
 *
 * <p>Immutable.
 */
public final class ObserverRings {
  public static final ObserverRings NONE = of(List.of(), 1);

  private final PeerId[] peers; // sorted
  private final boolean isFullMesh;
  private final int[][] successors; // by ring, by index of the peer
  private final int[][] predecessors;

  private ObserverRings(PeerId[] peers, int observers) {
    this.peers = peers;
    this.isFullMesh = peers.length <= observers + 1;
    int rings = isFullMesh ? 0 : observers;
    this.successors = new int[rings][peers.length];
    this.predecessors = new int[rings][peers.length];
    for (int ring = 0; ring < rings; ring++) {
      build(ring);
    }
  }

  /**
   * Returns the rings of a mesh.
   *
   * @param observers how many peers observe each peer, at least 1
   */
  public static ObserverRings of(Collection<PeerId> peers, int observers) {
    return new ObserverRings(new TreeSet<>(peers).toArray(PeerId[]::new), observers);
  }

  private void build(int ring) {
    String salt = "watch-" + ring;
    long[] hashes =
        Arrays.stream(peers).mapToLong(peer -> StableHash.of(salt, peer.value())).toArray();
    int[] order =
        IntStream.range(0, peers.length)
            .boxed()
            .sorted(Comparator.<Integer>comparingLong(i -> hashes[i]).thenComparing(i -> i))
            .mapToInt(i -> i)
            .toArray();
    for (int i = 0; i < order.length; i++) {
      int next = order[(i + 1) % order.length];
      successors[ring][order[i]] = next;
      predecessors[ring][next] = order[i];
    }
  }

  public int size() {
    return peers.length;
  }

  public boolean contains(PeerId peer) {
    return index(peer) >= 0;
  }

  /** Returns all peers, sorted. */
  public List<PeerId> peers() {
    return List.of(peers);
  }

  /** Returns whether the mesh is so small that all peers observe all others. */
  public boolean isFullMesh() {
    return isFullMesh;
  }

  /** Returns the peers that observe {@code peer}, sorted; empty if it is not in the mesh. */
  public List<PeerId> observersOf(PeerId peer) {
    return neighbours(peer, successors);
  }

  /** Returns the peers that {@code peer} observes, sorted; empty if it is not in the mesh. */
  public List<PeerId> subjectsOf(PeerId peer) {
    return neighbours(peer, predecessors);
  }

  private List<PeerId> neighbours(PeerId peer, int[][] rings) {
    int index = index(peer);
    if (index < 0) {
      return List.of();
    }
    IntStream found =
        isFullMesh
            ? IntStream.range(0, peers.length).filter(i -> i != index)
            : Arrays.stream(rings).mapToInt(ring -> ring[index]).sorted().distinct();
    return found.mapToObj(i -> peers[i]).toList();
  }

  /** Returns the index of the peer, or a negative number if the peer is not in the mesh. */
  private int index(PeerId peer) {
    return Arrays.binarySearch(peers, peer);
  }
}
