/**
 * One short spec for each protocol, on Pekko's multi-node testkit. Begin with {@link
 * dev.mesh.multijvm.protocols.ProtocolsIT}, which runs all specs in the same three JVMs.
 */
package dev.mesh.multijvm.protocols;
