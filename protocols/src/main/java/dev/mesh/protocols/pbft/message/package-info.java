/**
 * The messages of pBFT, their canonical bytes, and the checks that need no state. Begin with {@link
 * dev.mesh.protocols.pbft.message.Verifier}: a replica sees only messages that have passed it. Uses
 * only the types that all protocols share.
 */
package dev.mesh.protocols.pbft.message;
