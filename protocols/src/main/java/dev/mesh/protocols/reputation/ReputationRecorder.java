package dev.mesh.protocols.reputation;

import dev.mesh.protocols.PeerId;

/**
 * Receives the observations that actors make about other peers, as input for {@link Reputation}.
 * Thread-safe.
 */
@FunctionalInterface
public interface ReputationRecorder {
  /** Records that {@code event} has happened {@code times} times at {@code subject}. */
  void record(PeerId subject, ReputationEvent event, int times);
}
