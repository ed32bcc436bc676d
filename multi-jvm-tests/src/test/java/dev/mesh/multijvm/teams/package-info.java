/**
 * Uses the libraries and the command line with scoped tokens. Begin with {@code TeamPeer}, which
 * has the tokens.
 */
package dev.mesh.multijvm.teams;
