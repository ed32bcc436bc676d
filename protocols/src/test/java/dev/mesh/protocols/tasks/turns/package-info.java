/** A seeded simulation of keys, tenants and several limits. Begin with {@code TurnsSimulation}. */
package dev.mesh.protocols.tasks.turns;
