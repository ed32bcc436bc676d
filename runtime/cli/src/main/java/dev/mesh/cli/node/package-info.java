/**
 * The process of a launched peer. Begin with {@link dev.mesh.cli.node.MeshNode}, which owns the
 * store, the HTTP server and the clustered actor system, and can replace the actor system while the
 * process runs. The HTTP server is a {@link dev.mesh.server.PeerServer}, as in an embedded peer.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.cli.node;

import org.apiguardian.api.API;
