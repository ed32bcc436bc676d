package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.OverlayMessage.Sighting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The neighbours of a peer: HyParView's active view. */
final class ActiveView {
  private static final int DISTRUST_RANK = 100;
  private static final int ZONE_RANK = 50;

  /** A neighbour, with the data from its latest messages. */
  static final class Neighbour {
    Candidate candidate;
    final long position;

    long roundsSinceMessage;

    /** The number of rounds since the neighbour last asked for answers. */
    long roundsSinceLink;

    /** The number of rounds in which this peer has waited in vain for the neighbour's answer. */
    int silentRounds;

    /** How many neighbours this neighbour has. */
    int degree;

    private Neighbour(Candidate candidate, int degree) {
      this.candidate = candidate;
      this.position = RingPosition.of(candidate.peer());
      this.degree = degree;
    }
  }

  private final Candidate self;
  private final long position;
  private final Map<PeerId, Neighbour> all = new LinkedHashMap<>();

  ActiveView(Candidate self) {
    this.self = self;
    this.position = RingPosition.of(self.peer());
  }

  void add(Candidate candidate, int degree) {
    all.put(candidate.peer(), new Neighbour(candidate, degree));
  }

  boolean remove(PeerId peer) {
    return all.remove(peer) != null;
  }

  boolean contains(PeerId peer) {
    return all.containsKey(peer);
  }

  /** Returns the neighbour, or null if the peer is not a neighbour. */
  Neighbour get(PeerId peer) {
    return all.get(peer);
  }

  Collection<Neighbour> all() {
    return all.values();
  }

  Set<PeerId> peers() {
    return all.keySet();
  }

  int size() {
    return all.size();
  }

  /**
   * Returns whether position {@code other} is adjacent to this peer on the ring: in at least one
   * direction, no neighbour lies between them.
   */
  boolean isNextTo(long other) {
    return isNextAhead(other) || isNextBehind(other);
  }

  boolean isNextAhead(long other) {
    long distance = RingPosition.ahead(position, other);
    return all.values().stream()
        .noneMatch(it -> RingPosition.isLess(RingPosition.ahead(position, it.position), distance));
  }

  boolean isNextBehind(long other) {
    long distance = RingPosition.behind(position, other);
    return all.values().stream()
        .noneMatch(it -> RingPosition.isLess(RingPosition.behind(position, it.position), distance));
  }

  /** Returns the number of neighbours in this peer's zone. */
  int countInOwnZone() {
    return (int) all.values().stream().filter(it -> isInOwnZone(it.candidate)).count();
  }

  boolean isInOwnZone(Candidate candidate) {
    return candidate.zone().equals(self.zone());
  }

  /**
   * Returns whether too many neighbours are in this peer's zone: all of them, or more than half of
   * them plus one.
   */
  boolean needsOtherZones() {
    int own = countInOwnZone();
    return size() > 0 && (own == size() || own > size() / 2 + 1);
  }

  /**
   * Returns the least useful neighbour among those that match {@code mayGo}; none if all of them
   * are next to this peer on the ring. Distrusted peers are chosen first, then peers of an
   * over-represented zone, then peers with many neighbours.
   */
  List<Candidate> leastUseful(
      Predicate<Neighbour> mayGo, Set<PeerId> distrusted, RandomSource random) {
    int highestRank = -1;
    List<Candidate> found = new ArrayList<>();
    for (Neighbour it : all.values()) {
      if (mayGo.test(it) && !isNextTo(it.position)) {
        int rank = rank(it, distrusted);
        if (rank > highestRank) {
          found.clear();
          highestRank = rank;
        }
        if (rank == highestRank) {
          found.add(it.candidate);
        }
      }
    }
    return random.sample(found, 1);
  }

  /**
   * Returns the rank of a neighbour for removal. The neighbour with the highest rank is removed
   * first.
   */
  private int rank(Neighbour it, Set<PeerId> distrusted) {
    boolean isOwnZoneFrequent = countInOwnZone() > size() / 2;
    int distrust = distrusted.contains(it.candidate.peer()) ? DISTRUST_RANK : 0;
    int zone = isInOwnZone(it.candidate) == isOwnZoneFrequent ? ZONE_RANK : 0;
    return distrust + zone + it.degree;
  }

  /** Returns all neighbours, with the rounds for which each has been silent. */
  List<Sighting> sightings() {
    return all.values().stream().map(it -> new Sighting(it.candidate, it.silentRounds)).toList();
  }
}
