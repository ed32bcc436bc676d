/**
 * Connects this peer's replicas to those of other peers, by TCP streams that are separate from
 * Pekko's remoting. One thread runs the replicas and their sockets. Begin with {@link
 * dev.mesh.groups.link.LinkTransport}. {@link dev.mesh.groups.link.RaftCodec} encodes the messages.
 *
 * <p>{@link dev.mesh.groups.link.PeerRefs} resolves the actors of other peers, for the whole
 * runtime. This package knows nothing of replicas; it may use {@code dev.mesh.protocols}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.groups.link;

import org.apiguardian.api.API;
