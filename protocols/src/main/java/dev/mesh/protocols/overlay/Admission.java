package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.overlay.OverlayMessage.Link;
import dev.mesh.protocols.overlay.PendingNeighbour.Purpose;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a peer becomes a neighbour, and which neighbour it replaces if all places are
 * taken.
 */
final class Admission {
  /**
   * The decision about one peer.
   *
   * @param replaced the neighbour that must go; empty if there is a free place or the peer is
   *     refused
   */
  record Decision(boolean isAccepted, Optional<Candidate> replaced) {}

  private final OverlaySettings settings;
  private final ActiveView neighbours;
  private final PassiveView candidates;
  private final RandomSource random;

  Admission(
      OverlaySettings settings,
      ActiveView neighbours,
      PassiveView candidates,
      RandomSource random) {
    this.settings = settings;
    this.neighbours = neighbours;
    this.candidates = candidates;
    this.random = random;
  }

  /**
   * Decides whether to accept the sender of a {@link Link} as a neighbour.
   *
   * @param askedFor why this peer asked the sender to become a neighbour; empty if the sender asked
   *     first
   */
  Decision decide(Link link, Optional<Purpose> askedFor, Set<PeerId> distrusted) {
    Candidate from = link.from();
    boolean isRingNeighbour = neighbours.isNextTo(RingPosition.of(from.peer()));
    boolean isLonely = link.degree() < settings.minNeighbours();
    if (neighbours.size() < settings.maxNeighbours()) {
      return new Decision(
          isRingNeighbour || isLonely || askedFor.isPresent() || !isOneTooManyOfOwnZone(from),
          Optional.empty());
    }
    List<Candidate> replaced = List.of();
    if (isRingNeighbour) {
      replaced = neighbours.leastUseful(it -> true, distrusted, random);
    } else if (askedFor.equals(Optional.of(Purpose.OTHER_ZONE)) && neighbours.needsOtherZones()) {
      replaced =
          neighbours.leastUseful(it -> neighbours.isInOwnZone(it.candidate), distrusted, random);
    } else if (isLonely) {
      replaced =
          neighbours.leastUseful(it -> it.degree > settings.minNeighbours(), distrusted, random);
    }
    return new Decision(!replaced.isEmpty(), replaced.stream().findFirst());
  }

  private boolean isOneTooManyOfOwnZone(Candidate from) {
    int size = neighbours.size() + 1;
    return neighbours.isInOwnZone(from)
        && neighbours.countInOwnZone() + 1 > size / 2 + 1
        && candidates.sample(it -> !neighbours.isInOwnZone(it)).isPresent();
  }
}
