package dev.mesh.peer.protocols;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.overlay.OverlayMessage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * Measures messages of the heartbeat, gossip and overlay protocols as the real serializer writes
 * them, without the headers of Pekko's remoting. Simulations count bytes with it. Thread-safe.
 */
public final class WireSizes {
  private final Serialization serialization;

  public WireSizes(ActorSystem<?> system) {
    serialization = SerializationExtension.get(Adapter.toClassic(system));
  }

  /**
   * Returns the size of a message in bytes.
   *
   * @throws IllegalArgumentException if no such message travels between peers
   */
  public int bytesOf(Object message) {
    return serialization.serialize(wireForm(message)).get().length;
  }

  private static WireMessage wireForm(Object message) {
    return switch (message) {
      case Heartbeat it -> HeartbeatWire.of(it);
      case GossipMessage it -> GossipWire.of(it);
      case AggregationMessage it -> GossipWire.of(it);
      case OverlayMessage it -> OverlayActor.wireForm(it);
      default -> throw new IllegalArgumentException("no wire form for " + message);
    };
  }
}
