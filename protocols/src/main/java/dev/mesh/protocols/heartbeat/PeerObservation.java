package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * A {@link FailureDetector}'s knowledge of a peer.
 *
 * @param by the source of {@code health}: the peer itself if it is up, otherwise its accuser
 * @param silent how long the peer has been silent; empty if this detector does not observe it
 * @param confirmedBy the observers that have confirmed the silence of a suspect to this peer
 * @param latency the mean round-trip time; empty before the first answer
 */
public record PeerObservation(
    PeerId peer,
    Incarnation incarnation,
    Health health,
    PeerId by,
    Optional<Duration> silent,
    Set<PeerId> confirmedBy,
    Optional<Duration> latency) {
  public PeerObservation {
    confirmedBy = Set.copyOf(confirmedBy);
  }

  static PeerObservation of(HealthUpdate update, Optional<ObservedPeer> observed, long nowNanos) {
    return new PeerObservation(
        update.peer(),
        update.incarnation(),
        update.health(),
        update.by(),
        observed.map(it -> Duration.ofNanos(Math.max(0, it.silenceNanos(nowNanos)))),
        observed.map(ObservedPeer::confirmedBy).orElse(Set.of()),
        observed
            .filter(it -> it.latency().isPresent())
            .map(it -> Duration.ofNanos(Math.round(it.latency().getAsDouble()))));
  }
}
