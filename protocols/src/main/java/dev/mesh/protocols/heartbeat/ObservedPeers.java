package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** The peers that a detector observes itself. Times are nanoseconds. */
final class ObservedPeers {
  private final long linkTimeoutNanos;
  private final Map<PeerId, ObservedPeer> peers = new TreeMap<>();

  /**
   * Creates an empty set.
   *
   * @param linkTimeoutNanos silence after which a link counts as cut
   */
  ObservedPeers(long linkTimeoutNanos) {
    this.linkTimeoutNanos = linkTimeoutNanos;
  }

  /** Observes exactly the given peers from now on. */
  void updatePeers(List<PeerId> subjects, long nowNanos) {
    boolean isStart = peers.isEmpty();
    peers.keySet().retainAll(Set.copyOf(subjects));
    for (PeerId subject : subjects) {
      ObservedPeer peer = peers.computeIfAbsent(subject, any -> new ObservedPeer(nowNanos));
      if (isStart) {
        peer.awaitFirstMessage();
      }
    }
  }

  /** Returns what is known about the peer, or null if this detector does not observe the peer. */
  ObservedPeer get(PeerId peer) {
    return peers.get(peer);
  }

  Set<PeerId> ids() {
    return Set.copyOf(peers.keySet());
  }

  Collection<ObservedPeer> all() {
    return peers.values();
  }

  void forEach(BiConsumer<PeerId, ObservedPeer> action) {
    peers.forEach(action);
  }

  long countAliveSince(long sinceNanos) {
    return peers.values().stream().filter(peer -> peer.wasAliveSince(sinceNanos)).count();
  }

  /** Counts the peers that satisfy {@code matches} and have not answered the latest ping. */
  long countOwing(Predicate<PeerId> matches) {
    return peers.keySet().stream()
        .filter(peer -> peers.get(peer).owesAnswer() && matches.test(peer))
        .count();
  }

  boolean isHeard(ObservedPeer peer, long nowNanos) {
    return peer.hasSentMessageWithin(linkTimeoutNanos, nowNanos);
  }

  /** Returns the peers whose connections must be replaced now. Call it at each tick. */
  List<PeerId> tickReconnects(long nowNanos) {
    List<PeerId> due = new ArrayList<>();
    peers.forEach((id, peer) -> {
      if (peer.tickReconnect(nowNanos)) {
        due.add(id);
      }
    });
    return due;
  }

  /** Returns the peers that have left a ping unanswered, and may only be busy. */
  List<PeerId> toProbe(long nowNanos) {
    return peers.keySet().stream().filter(id -> peers.get(id).needsProbe(nowNanos)).toList();
  }

  /** Returns the grade of each link that has one. */
  Map<PeerId, Integer> grades() {
    Map<PeerId, Integer> grades = new TreeMap<>();
    peers.forEach((id, peer) -> grades.put(id, peer.lateness().grade()));
    grades.values().removeIf(grade -> grade == 0);
    return grades;
  }

  /** Returns the observed peers to which the link is cut. */
  Set<PeerId> unheard(long nowNanos) {
    Set<PeerId> unheard = new TreeSet<>(peers.keySet());
    unheard.removeIf(peer -> isHeard(peers.get(peer), nowNanos));
    return unheard;
  }
}
