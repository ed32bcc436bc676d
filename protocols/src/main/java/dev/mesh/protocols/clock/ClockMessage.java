package dev.mesh.protocols.clock;

import dev.mesh.protocols.PeerId;
import java.util.Optional;

/** The messages by which a peer reads the wall clock of another. */
public sealed interface ClockMessage {
  PeerId from();

  /**
   * Asks for a {@link Reading}.
   *
   * @param sentMillis the time of sending, on the sender's monotonic clock
   */
  record Probe(PeerId from, long sentMillis) implements ClockMessage {}

  /**
   * Answers a {@link Probe}.
   *
   * @param probeSentMillis {@link Probe#sentMillis} of that probe
   * @param wallMillis the sender's own wall clock, not its mesh time
   * @param agreedMillis the time by the last majority that the sender has seen, if it has seen one
   */
  record Reading(PeerId from, long probeSentMillis, long wallMillis, Optional<Long> agreedMillis)
      implements ClockMessage {}
}
