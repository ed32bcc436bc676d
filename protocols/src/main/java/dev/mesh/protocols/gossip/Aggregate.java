package dev.mesh.protocols.gossip;

import java.util.OptionalDouble;

/**
 * The earlier name of the statistics of one value over all peers.
 *
 * @deprecated use {@code dev.mesh.protocols.gossip.aggregation.Aggregate}
 */
@Deprecated
public interface Aggregate {
  String name();

  long epoch();

  long roundsOld();

  double mean();

  double min();

  double max();

  OptionalDouble count();

  OptionalDouble sum();
}
