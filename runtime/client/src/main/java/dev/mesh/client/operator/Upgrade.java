package dev.mesh.client.operator;

import java.util.List;
import java.util.Optional;

/**
 * The feature level of the mesh, and the build of each registered peer.
 *
 * @param held whether an operator keeps the level from rising
 * @param message what the level waits for
 */
public record Upgrade(int level, boolean held, String message, List<Peer> peers) {
  /** A peer, with the build and the levels that it has reported. */
  public record Peer(
      String id, Optional<String> build, Optional<Integer> minLevel, Optional<Integer> maxLevel) {}
}
