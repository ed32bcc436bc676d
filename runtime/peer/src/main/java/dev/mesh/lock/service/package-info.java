/**
 * Implements sessions and locks with a replicated state machine. Begin with {@link
 * dev.mesh.lock.service.LockService}. {@code LockMachine} hosts the table of all locks, {@code
 * KeptSession} keeps a session alive, and {@code SessionLocks} takes locks under it. Uses {@code
 * statemachine} and {@code protocols.locks}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.lock.service;

import org.apiguardian.api.API;
