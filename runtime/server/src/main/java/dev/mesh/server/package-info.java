/**
 * Connects the HTTP server to a peer, launched or embedded. Begin with {@link
 * dev.mesh.server.PeerServer}; {@code ServerInApplication} starts and stops it for an embedded
 * peer.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.server;

import org.apiguardian.api.API;
