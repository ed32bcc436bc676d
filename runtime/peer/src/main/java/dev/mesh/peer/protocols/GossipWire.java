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
    return switch (message) {
      case GossipMessage.Summary it -> new Summarised(it);
      case GossipMessage.Branches it -> new Branched(it);
      case GossipMessage.Buckets it -> new Compared(it);
      case GossipMessage.Request it -> new Wanted(it);
      case GossipMessage.Updates it -> new Told(it);
    };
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
