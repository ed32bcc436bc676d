package dev.mesh.protocols.gossip.aggregation;

import java.util.OptionalDouble;
import org.apiguardian.api.API;

/**
 * The statistics of one value over all peers, as one peer has computed them.
 *
 * @param epoch the epoch of {@link Aggregation} that computed the statistics
 * @param roundsOld the number of rounds since the peers were asked for the value
 * @param count the number of peers that have the value; empty if the epoch had no root (the peer
 *     that contributes the reference weight)
 * @param sum the sum over all peers; empty if the epoch had no root
 */
@SuppressWarnings("deprecation") // keeps the earlier name working
@API(status = API.Status.STABLE)
public record Aggregate(
    String name,
    long epoch,
    long roundsOld,
    double mean,
    double min,
    double max,
    OptionalDouble count,
    OptionalDouble sum)
    implements dev.mesh.protocols.gossip.Aggregate {}
