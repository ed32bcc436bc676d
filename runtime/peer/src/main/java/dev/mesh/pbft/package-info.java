/**
 * Hosts the state machines of {@code protocols.pbft} in a peer. Begin with {@link
 * dev.mesh.pbft.PbftService}, which manages the groups, and {@code PbftActor}, which runs one
 * group. Uses {@code pbft.link}, the store, and the interfaces of {@code statemachine}.
 */
package dev.mesh.pbft;
