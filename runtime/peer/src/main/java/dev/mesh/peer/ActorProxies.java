package dev.mesh.peer;

import dev.mesh.groups.ReplicaProxy;
import dev.mesh.groups.admin.DirectoryActor;
import dev.mesh.groups.link.ActorProxy;
import dev.mesh.groups.link.LinkResolver;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.protocols.GossipActor;
import dev.mesh.peer.protocols.OverlayActor;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The proxies of those {@link PeerActor}s that start only after this peer's first hello (its
 * discovery message). Other peers can send messages to a proxy before its actor has started.
 */
record ActorProxies(
    ActorProxy<DirectoryActor.Command> directory,
    ReplicaProxy replicas,
    ActorProxy<LinkResolver.Command> links,
    ActorProxy<OverlayActor.Command> overlay,
    ActorProxy<GossipActor.Command> gossip) {

  /** Starts all proxies as children of the guardian. */
  static ActorProxies open(ActorContext<?> guardian) {
    return new ActorProxies(
        ActorProxy.open(guardian, PeerActor.DIRECTORY),
        ReplicaProxy.open(guardian),
        ActorProxy.open(guardian, PeerActor.LINKS),
        ActorProxy.open(guardian, PeerActor.OVERLAY),
        ActorProxy.open(guardian, PeerActor.GOSSIP));
  }
}
