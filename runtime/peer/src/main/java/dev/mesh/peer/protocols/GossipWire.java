package dev.mesh.peer.protocols;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;

/**
 * The wire form of gossip: one record for each kind of message, so that the serializer's manifest
 * names the kind and the payload needs no type tag.
 */
sealed interface GossipWire extends GossipActor.Command, WireMessage {

  /** A message from another peer's {@link dev.mesh.protocols.gossip.Gossip}. */
  sealed interface OfState extends GossipWire {
    GossipMessage message();
  }

  record Summarised(GossipMessage.Summary message) implements OfState {}

  record Branched(GossipMessage.Branches message) implements OfState {}

  record Compared(GossipMessage.Buckets message) implements OfState {}

  record Wanted(GossipMessage.Request message) implements OfState {}

  record Told(GossipMessage.Updates message) implements OfState {}

  /** A message from another peer's {@link dev.mesh.protocols.gossip.aggregation.Aggregation}. */
  sealed interface OfAggregates extends GossipWire {
    AggregationMessage message();
  }

  record Shared(AggregationMessage.Share message) implements OfAggregates {}

  record Acknowledged(AggregationMessage.Ack message) implements OfAggregates {}

  static GossipWire of(GossipMessage message) {
    if (message instanceof GossipMessage.Summary it) {
      return new Summarised(it);
    } else if (message instanceof GossipMessage.Branches it) {
      return new Branched(it);
    } else if (message instanceof GossipMessage.Buckets it) {
      return new Compared(it);
    } else if (message instanceof GossipMessage.Request it) {
      return new Wanted(it);
    } else if (message instanceof GossipMessage.Updates it) {
      return new Told(it);
    }
    throw new IllegalStateException("no wire form for " + message);
  }

  static GossipWire of(AggregationMessage message) {
    if (message instanceof AggregationMessage.Share it) {
      return new Shared(it);
    } else if (message instanceof AggregationMessage.Ack it) {
      return new Acknowledged(it);
    }
    throw new IllegalStateException("no wire form for " + message);
  }
}
