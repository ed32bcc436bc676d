package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The registered peers that have announced their stop. Nobody pings them, but they are reported as
 * unheard once they are silent. A peer that has missed the announcement learns in this way that
 * nobody hears them. Otherwise, that peer would take their silence for a cut link of its own. Times
 * are nanoseconds.
 */
final class StoppedPeers {
  private final long linkTimeoutNanos;
  private final Map<PeerId, Long> heardAt = new TreeMap<>();

  StoppedPeers(long linkTimeoutNanos) {
    this.linkTimeoutNanos = linkTimeoutNanos;
  }

  /** Replaces the peers. A new one counts as heard at first, because it is still handing over. */
  void update(Set<PeerId> peers, long nowNanos) {
    heardAt.keySet().retainAll(peers);
    peers.forEach(peer -> heardAt.putIfAbsent(peer, nowNanos));
  }

  void markMessage(PeerId from, long nowNanos) {
    heardAt.replace(from, nowNanos);
  }

  Stream<PeerId> unheard(long nowNanos) {
    return heardAt.keySet().stream().filter(it -> nowNanos - heardAt.get(it) >= linkTimeoutNanos);
  }
}
