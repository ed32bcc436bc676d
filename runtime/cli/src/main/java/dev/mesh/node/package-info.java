/**
 * The process of a launched peer. Begin with {@link dev.mesh.node.MeshNode}, which owns the store,
 * the HTTP server and the clustered actor system, and can replace the actor system while the
 * process runs. {@code NodeApi} answers the HTTP server's requests from the current actor system; a
 * new route usually needs a method there.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.node;

import org.apiguardian.api.API;
