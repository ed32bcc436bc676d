/**
 * One thin actor for each protocol that a peer speaks. An actor turns messages and timers into
 * inputs of a core in {@code dev.mesh.protocols}, and the core's effects into Pekko calls; it holds
 * no rule of the protocol. Begin with {@link dev.mesh.peer.protocols.DiscoveryActor}. The actors
 * tell each other what changed through {@link dev.mesh.peer.state.PeerUpdates}; {@code
 * dev.mesh.peer} starts them.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.peer.protocols;

import org.apiguardian.api.API;
