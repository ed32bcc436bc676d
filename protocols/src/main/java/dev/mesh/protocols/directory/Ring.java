package dev.mesh.protocols.directory;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.StableHash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A consistent-hash ring of peers (Karger et al. 1997). When a peer joins or leaves, only its own
 * keys move. Each peer has many virtual nodes, so that the peers own about equally many keys.
 * Copies of a key go to different zones if there are enough zones. Immutable.
 */
public final class Ring {
  /**
   * The number of virtual nodes of a peer. With 128, the peers' shares of the keys differ by about
   * a tenth.
   */
  public static final int DEFAULT_VIRTUAL_NODES = 128;

  private final Map<PeerId, String> zones;

  /** The virtual nodes, sorted by their unsigned hashes, then by peer. */
  private final List<Point> points;

  private record Point(long hash, PeerId peer) {}

  private Ring(Map<PeerId, String> zones, int virtualNodes) {
    if (virtualNodes < 1) {
      throw new IllegalArgumentException(
          "a ring needs at least 1 virtual node for each peer, not " + virtualNodes);
    }
    this.zones = Collections.unmodifiableMap(new TreeMap<>(zones));
    List<Point> all = new ArrayList<>(zones.size() * virtualNodes);
    for (PeerId peer : zones.keySet()) {
      for (int i = 0; i < virtualNodes; i++) {
        all.add(new Point(StableHash.of(peer.value(), Integer.toString(i)), peer));
      }
    }
    all.sort(Comparator.comparing(Point::hash, Long::compareUnsigned).thenComparing(Point::peer));
    this.points = List.copyOf(all);
  }

  /**
   * Creates a ring.
   *
   * @param zones the peers and their zones
   */
  public static Ring of(Map<PeerId, String> zones, int virtualNodes) {
    return new Ring(zones, virtualNodes);
  }

  public static Ring of(Map<PeerId, String> zones) {
    return of(zones, DEFAULT_VIRTUAL_NODES);
  }

  public Set<PeerId> peers() {
    return zones.keySet();
  }

  /** Returns the peer that owns {@code key}; empty if the ring is empty. */
  public Optional<PeerId> owner(String key) {
    return clockwise(key).findFirst();
  }

  /**
   * Returns the {@code count} peers that hold the copies of {@code key}, its owner first; fewer if
   * the ring is smaller. No zone gets a second copy before every zone has one.
   */
  public List<PeerId> successors(String key, int count) {
    List<PeerId> waiting = clockwise(key).toList();
    List<PeerId> chosen = new ArrayList<>();
    while (chosen.size() < count && !waiting.isEmpty()) {
      Set<String> used = new LinkedHashSet<>();
      List<PeerId> nextTurn = new ArrayList<>();
      for (PeerId peer : waiting) {
        if (chosen.size() < count && used.add(zones.get(peer))) {
          chosen.add(peer);
        } else {
          nextTurn.add(peer);
        }
      }
      waiting = nextTurn;
    }
    return List.copyOf(chosen);
  }

  /** Returns all peers in the order in which they follow {@code key} on the ring. */
  public Stream<PeerId> clockwise(String key) {
    int first = firstAtOrAfter(StableHash.of(key));
    int size = points.size();
    return IntStream.range(0, size).mapToObj(i -> points.get((first + i) % size).peer()).distinct();
  }

  /**
   * Returns the index of the first point at or after {@code hash}; the number of points if there is
   * no such point.
   */
  private int firstAtOrAfter(long hash) {
    int low = 0;
    int high = points.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Long.compareUnsigned(points.get(middle).hash(), hash) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
