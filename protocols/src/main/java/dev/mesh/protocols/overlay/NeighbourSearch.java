package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.overlay.PendingNeighbour.Purpose;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Chooses the candidates that a peer asks to become neighbours, and keeps them until they answer. A
 * peer looks for a new neighbour in three cases: a candidate is closer on the ring than the current
 * neighbours, the peer has too few neighbours, or too many neighbours are in the peer's own zone.
 */
final class NeighbourSearch {
  /**
   * The maximum number of peers asked at once for one side of the ring. It is more than 1 because
   * the nearest candidates may be dead.
   */
  private static final int MAX_PENDING_PER_SIDE = 3;

  private final long position;
  private final OverlaySettings settings;
  private final ActiveView neighbours;
  private final PassiveView candidates;
  private final Map<PeerId, PendingNeighbour> pending = new LinkedHashMap<>();

  NeighbourSearch(
      Candidate self, OverlaySettings settings, ActiveView neighbours, PassiveView candidates) {
    this.position = RingPosition.of(self.peer());
    this.settings = settings;
    this.neighbours = neighbours;
    this.candidates = candidates;
  }

  /** Returns the candidates that have been asked and have not answered yet. */
  Collection<PendingNeighbour> pending() {
    return pending.values();
  }

  Set<PeerId> peers() {
    return pending.keySet();
  }

  int size() {
    return pending.size();
  }

  int maxSize() {
    return 2 * MAX_PENDING_PER_SIDE + settings.maxNeighbours();
  }

  Optional<PendingNeighbour> remove(PeerId peer) {
    return Optional.ofNullable(pending.remove(peer));
  }

  /** Removes the peer unless it has restarted since {@code incarnation}. */
  void remove(PeerId peer, long incarnation) {
    PendingNeighbour found = pending.get(peer);
    if (found != null && found.candidate.incarnation() <= incarnation) {
      pending.remove(peer);
    }
  }

  /**
   * Adds the candidates that should be asked from this round on. The search in other zones waits
   * for this peer's turn, because it never ends if those zones are too small to have room for all.
   */
  void startRound(Set<PeerId> distrusted, boolean isTurn) {
    askOnRing();
    askForMore(distrusted);
    if (isTurn) {
      askInOtherZone();
    }
  }

  /** Asks the nearest candidate on each side of the ring if it is nearer than the neighbours. */
  private void askOnRing() {
    candidates
        .nearest(
            it -> RingPosition.ahead(position, it),
            it -> isNotPending(it.candidate) && neighbours.isNextAhead(it.position))
        .filter(it -> countPendingOnRing(true) < MAX_PENDING_PER_SIDE)
        .ifPresent(it -> ask(it, Purpose.RING));
    candidates
        .nearest(
            it -> RingPosition.behind(position, it),
            it -> isNotPending(it.candidate) && neighbours.isNextBehind(it.position))
        .filter(it -> countPendingOnRing(false) < MAX_PENDING_PER_SIDE)
        .ifPresent(it -> ask(it, Purpose.RING));
  }

  private long countPendingOnRing(boolean isAhead) {
    return pending.values().stream()
        .filter(it -> it.purpose == Purpose.RING)
        .map(it -> RingPosition.of(it.candidate.peer()))
        .filter(it -> isAhead ? neighbours.isNextAhead(it) : neighbours.isNextBehind(it))
        .count();
  }

  private void askForMore(Set<PeerId> distrusted) {
    long missing = settings.wantedNeighbours() - neighbours.size() - count(Purpose.MORE);
    for (long i = 0; i < missing; i++) {
      candidates
          .sample(it -> isTrusted(it, distrusted) && isInWantedZone(it))
          .or(() -> candidates.sample(it -> isTrusted(it, distrusted)))
          .or(() -> candidates.sample(this::isNotPending))
          .ifPresent(it -> ask(it, Purpose.MORE));
    }
  }

  private void askInOtherZone() {
    if (neighbours.needsOtherZones() && count(Purpose.OTHER_ZONE) == 0) {
      candidates
          .sample(it -> isNotPending(it) && !neighbours.isInOwnZone(it))
          .ifPresent(it -> ask(it, Purpose.OTHER_ZONE));
    }
  }

  private long count(Purpose purpose) {
    return pending.values().stream().filter(it -> it.purpose == purpose).count();
  }

  private boolean isNotPending(Candidate candidate) {
    return !pending.containsKey(candidate.peer());
  }

  private boolean isTrusted(Candidate candidate, Set<PeerId> distrusted) {
    return isNotPending(candidate) && !distrusted.contains(candidate.peer());
  }

  private boolean isInWantedZone(Candidate candidate) {
    return !neighbours.isInOwnZone(candidate)
        || 2 * neighbours.countInOwnZone() < neighbours.size();
  }

  private void ask(Candidate candidate, Purpose purpose) {
    pending.put(candidate.peer(), new PendingNeighbour(candidate, purpose));
  }
}
