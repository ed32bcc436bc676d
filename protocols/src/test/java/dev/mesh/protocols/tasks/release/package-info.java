/**
 * Compares this build's ledger with those of the releases, and with itself in other JVMs. Begin
 * with {@code RecordedLevelsTest}.
 */
package dev.mesh.protocols.tasks.release;
