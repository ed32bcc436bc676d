package dev.mesh.peer.state;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The failure detector's results at one moment.
 *
 * @param health the health of other registered peers. A peer has an entry if this peer monitors it,
 *     or if it was ever suspected. A peer without an entry is up or has stopped
 * @param observations details on the peers that this peer pings and on those that are suspected
 * @param present the registered peers that have neither stopped nor failed, this one included
 * @param unheard for each registered peer, the peers from which it reports hearing nothing
 * @param grades for each registered peer, the grades of its links that lose packets or are
 *     congested
 * @param writable the registered peers that report being allowed to write
 * @param inTouch false after this peer was paused (SIGSTOP, long GC), until a majority has answered
 *     this peer
 */
public record HealthReport(
    Map<PeerId, Health> health,
    List<PeerObservation> observations,
    Set<PeerId> present,
    Map<PeerId, Set<PeerId>> unheard,
    Map<PeerId, Map<PeerId, Integer>> grades,
    Set<PeerId> writable,
    boolean inTouch) {
  /** The initial report, used until the failure detector starts. */
  public static final HealthReport NONE =
      new HealthReport(Map.of(), List.of(), Set.of(), Map.of(), Map.of(), Set.of(), true);

  public HealthReport {
    health = Map.copyOf(health);
    observations = List.copyOf(observations);
    present = Set.copyOf(present);
    unheard = Map.copyOf(unheard);
    grades = Map.copyOf(grades);
    writable = Set.copyOf(writable);
  }

  /** Returns the details on one peer, if there are any. */
  public Optional<PeerObservation> observation(PeerId peer) {
    return observations.stream().filter(seen -> seen.peer().equals(peer)).findFirst();
  }

  /** Returns the peers that a quorum has confirmed failed, each with the failed incarnation. */
  public Map<PeerId, Long> failedIncarnations() {
    return observations.stream()
        .filter(seen -> seen.health() == Health.FAILED)
        .collect(Collectors.toMap(PeerObservation::peer, seen -> seen.incarnation().life()));
  }

  /** Compares everything but the observations, whose durations differ each time. */
  public boolean hasSameResults(HealthReport other) {
    return health.equals(other.health)
        && present.equals(other.present)
        && unheard.equals(other.unheard)
        && grades.equals(other.grades)
        && writable.equals(other.writable)
        && inTouch == other.inTouch;
  }
}
