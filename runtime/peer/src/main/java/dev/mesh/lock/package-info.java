/**
 * Sessions, and the locks, semaphores and elections that they hold. Begin with {@link
 * dev.mesh.lock.MeshLock}. {@link dev.mesh.lock.Locks} is for programs outside the mesh, which keep
 * their sessions alive themselves. The rules are in {@code dev.mesh.protocols.locks}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.lock;

import org.apiguardian.api.API;
