/**
 * The rules of a swarm, a named group of agents that work together: its members ({@link
 * dev.mesh.protocols.swarm.Roster}), their messages ({@link dev.mesh.protocols.swarm.Mailbox}) and
 * the files that they work on ({@link dev.mesh.protocols.swarm.Reservations}). Each is an immutable
 * value, which the runtime keeps in the shared memory.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.swarm;

import org.apiguardian.api.API;
