/**
 * A client for programs that are not peers. It speaks HTTP, and needs only the JDK and Jackson.
 * Begin with {@link dev.mesh.client.RemoteMesh} for tasks, schedules and the shared memory, or
 * {@link dev.mesh.client.MeshClient} for any other route. Workers and locks have packages below
 * this one.
 */
@API(status = API.Status.STABLE)
package dev.mesh.client;

import org.apiguardian.api.API;
