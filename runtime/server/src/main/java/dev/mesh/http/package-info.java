/**
 * A peer's HTTP server: the routes below {@code /v1}. It translates between JSON and the mesh and
 * contains no business logic. Begin with {@link dev.mesh.http.MeshRoutes}, the map of the routes.
 * The server reaches the peer only through {@link dev.mesh.served.ServedPeer} and the public
 * interfaces for tasks, shared memory and events.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http;

import org.apiguardian.api.API;
