/**
 * Hosts the cores of {@code protocols.pbft} in a peer. Begin with {@link
 * dev.mesh.pbft.PbftService}, which has the groups, and {@code PbftActor}, which runs one. Uses
 * {@code pbft.link}, the store, and the interfaces of {@code statemachine}.
 */
package dev.mesh.pbft;
