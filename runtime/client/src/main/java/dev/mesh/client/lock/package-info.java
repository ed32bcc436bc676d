/**
 * Locks and elections for programs that are not peers. Begin with {@link
 * dev.mesh.client.lock.RemoteLock} or {@link dev.mesh.client.lock.RemoteElection}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.client.lock;

import org.apiguardian.api.API;
