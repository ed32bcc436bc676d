package dev.mesh.protocols.reputation;

import dev.mesh.protocols.PeerId;

/**
 * Receives the observations that actors make about other peers, as input for {@link Reputation}.
 * Thread-safe.
 */
@FunctionalInterface
public interface ReputationRecorder {
  /**
   * Records an event observed about the peer {@code subject}; {@code times} is the number of
   * occurrences.
   */
  void record(PeerId subject, ReputationEvent event, int times);
}
