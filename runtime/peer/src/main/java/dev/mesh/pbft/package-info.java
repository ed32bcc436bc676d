/**
 * Hosts the state machines of {@code protocols.pbft} in a peer. Begin with {@link
 * dev.mesh.pbft.PbftService}, which manages the groups, and {@code PbftActor}, which runs one
 * group. {@link dev.mesh.pbft.TrustChanges} and {@code TrustActor} change the trust list. Uses
 * {@code pbft.link}, the store, and the interfaces of {@code statemachine}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.pbft;

import org.apiguardian.api.API;
