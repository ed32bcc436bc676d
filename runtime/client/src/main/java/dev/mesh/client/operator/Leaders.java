package dev.mesh.client.operator;

import java.util.List;
import java.util.Optional;

/** The operators' choices of leaders, and the peers that leaders avoid. */
public record Leaders(Optional<String> preferredZone, List<Pin> pinned, List<Avoided> avoided) {
  /**
   * A transfer by hand that lasts.
   *
   * @param suspended whether the peer was drained or became weak after the transfer
   */
  public record Pin(String group, String peer, boolean suspended) {}

  /**
   * A peer that leads only if no other can.
   *
   * @param reason slow, unsteady, restarting or drained
   */
  public record Avoided(String peer, String reason, String message) {}
}
