package dev.mesh;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;

/**
 * The health of a mesh at one moment, as {@link Mesh#status} finds it.
 *
 * @param peers the registered peers, in the order of their ids
 * @param problems what is wrong now; empty if the mesh is healthy
 * @param warnings what may become a problem soon
 * @param stopRisk why stopping one more peer could interrupt the mesh; empty if that is safe
 */
public record MeshStatus(
    Verdict verdict,
    List<Member> peers,
    List<Finding> problems,
    List<Finding> warnings,
    Optional<String> stopRisk) {
  public MeshStatus {
    peers = List.copyOf(peers);
    problems = List.copyOf(problems);
    warnings = List.copyOf(warnings);
  }

  /** The overall state of a mesh. */
  public enum Verdict {
    HEALTHY,
    /** The mesh works, but has {@link MeshStatus#problems}. */
    DEGRADED,
    /** No majority of the peers answers, so the mesh accepts no writes. */
    NO_QUORUM
  }

  /**
   * A registered peer.
   *
   * @param address the {@code host:port} of the peer's actor system
   * @param isAnswering false if the peer has stopped, has failed or is cut off
   */
  public record Member(PeerId id, String address, State state, boolean isAnswering) {}

  /** What the mesh gives a registered peer. */
  public enum State {
    /** The peer holds replicas and gets tasks. */
    ACTIVE,
    /** The peer holds replicas, but gets no new tasks. */
    DRAINING,
    /** The peer is removed once other peers have its replicas. */
    LEAVING
  }

  /** A problem or a warning, and what to do about it. Both texts are for people, and may change. */
  public record Finding(String what, String remedy) {}

  /** Returns whether any one peer can stop without interrupting the mesh. */
  public boolean isSafeToStopOne() {
    return stopRisk.isEmpty();
  }
}
