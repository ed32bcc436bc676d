package dev.mesh.peer.protocols;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.clock.ClockMessage;

/** The wire form of the messages that compare clocks. They travel between the heartbeat actors. */
sealed interface ClockWire extends HeartbeatActor.Command, WireMessage {
  ClockMessage message();

  record Probed(ClockMessage.Probe message) implements ClockWire {}

  record Read(ClockMessage.Reading message) implements ClockWire {}

  static ClockWire of(ClockMessage message) {
    return message instanceof ClockMessage.Probe it
        ? new Probed(it)
        : new Read((ClockMessage.Reading) message);
  }
}
