package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.PbftMessage;

/** The check of the messages that arrive under one id. Thread-safe. */
public interface Gate {
  /**
   * Returns whether the core may get a message. The answer is false if the connection's key does
   * not count under this id, which is no offence.
   *
   * @throws InvalidMessageException if no correct participant sends such a message
   */
  boolean admits(PeerId from, Bytes connectionKey, PbftMessage message);
}
