/** Tests of the outbox on H2 and PostgreSQL. Begin with {@code OutboxCases}, which both run. */
package dev.mesh.multijvm.outbox;
