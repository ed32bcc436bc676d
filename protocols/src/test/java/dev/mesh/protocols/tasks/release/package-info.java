/** Compares this build's ledger with that of a release. Begin with {@code Level1Test}. */
package dev.mesh.protocols.tasks.release;
