package dev.mesh.client.operator;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A peer as the answering peer sees it.
 *
 * @param address the host and port at which other peers reach this peer
 * @param status up, suspect, failed, stopped or left
 * @param why for a suspect or failed peer: which peer reported that, and what was observed
 * @param latencyMs the mean round-trip time of heartbeats, if the answering peer observes this peer
 * @param load the latest load measurements by name: fractions in [0, 1], or counts
 * @param reputation how far the answering peer trusts this peer, in [0, 1]
 * @param neighbours the ids of this peer's overlay neighbours
 */
public record PeerInfo(
    String id,
    String address,
    String zone,
    String status,
    Optional<String> why,
    Optional<Double> latencyMs,
    List<String> capabilities,
    Map<String, Double> load,
    Optional<Double> reputation,
    List<String> neighbours) {
  public static final String UP = "up";
  public static final String LEFT = "left";

  /** Returns the ids of those peers that may still run tasks. */
  public static Set<String> presentAmong(List<PeerInfo> peers) {
    return peers.stream()
        .filter(it -> it.status.equals(UP) || it.status.equals("suspect"))
        .map(PeerInfo::id)
        .collect(Collectors.toSet());
  }
}
