/**
 * Sessions, and the locks that they hold (Chubby, Burrows 2006). Begin with {@link
 * dev.mesh.protocols.locks.LockTable}, the state that a group of peers replicates. {@link
 * dev.mesh.protocols.locks.SessionExpiry} ends the sessions of lost clients, and {@link
 * dev.mesh.protocols.locks.SessionLease} tells a client whether it may still trust its locks.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.locks;

import org.apiguardian.api.API;
