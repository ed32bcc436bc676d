package dev.mesh.peer.protocols;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.heartbeat.Heartbeat;

/**
 * The wire form of heartbeats: one record for each kind, so that the serializer's manifest names
 * the kind and the payload needs no type tag.
 */
sealed interface HeartbeatWire extends HeartbeatActor.Command, WireMessage {
  Heartbeat message();

  record Pinged(Heartbeat.Ping message) implements HeartbeatWire {}

  record Ponged(Heartbeat.Pong message) implements HeartbeatWire {}

  record Asked(Heartbeat.AskConfirmation message) implements HeartbeatWire {}

  record Confirmed(Heartbeat.Confirmation message) implements HeartbeatWire {}

  static HeartbeatWire of(Heartbeat message) {
    return switch (message) {
      case Heartbeat.Ping it -> new Pinged(it);
      case Heartbeat.Pong it -> new Ponged(it);
      case Heartbeat.AskConfirmation it -> new Asked(it);
      case Heartbeat.Confirmation it -> new Confirmed(it);
    };
  }
}
