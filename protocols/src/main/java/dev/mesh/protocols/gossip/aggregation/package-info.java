/**
 * Computes the mean, sum, count, minimum and maximum of a value over all peers of a mesh, without a
 * central server. Begin with {@link dev.mesh.protocols.gossip.aggregation.Aggregation}; {@link
 * dev.mesh.protocols.gossip.aggregation.Epoch} holds the arithmetic.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.gossip.aggregation;

import org.apiguardian.api.API;
