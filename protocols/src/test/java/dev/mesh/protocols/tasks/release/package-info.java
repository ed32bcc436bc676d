/**
 * Compares this build's ledger with those of the releases, and with itself in other JVMs. Begin
 * with {@code Level2Test}.
 */
package dev.mesh.protocols.tasks.release;
