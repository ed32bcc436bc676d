/**
 * Spreads information to all peers of a mesh without a central server. Begin with {@link
 * dev.mesh.protocols.gossip.Gossip}, which spreads the facts about each peer and the entries that
 * applications publish. Its Javadoc lists which class holds which rule.
 *
 * <p>{@link dev.mesh.protocols.simulation.GossipSimulation} runs a whole mesh.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.gossip;

import org.apiguardian.api.API;
