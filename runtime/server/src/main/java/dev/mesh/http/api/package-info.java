/**
 * The interface between the HTTP server and its peer, which {@code dev.mesh.node} implements. Begin
 * with {@link dev.mesh.http.api.MeshApi}. A {@link dev.mesh.http.api.Problem} is an error that the
 * client sees.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.api;

import org.apiguardian.api.API;
