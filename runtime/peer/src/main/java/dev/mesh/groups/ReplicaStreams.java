package dev.mesh.groups;

import dev.mesh.groups.calls.CallFrame;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.groups.link.LinkMessage;
import dev.mesh.groups.link.LinkProbes;
import dev.mesh.groups.link.LinkResolver;
import dev.mesh.groups.link.LinkTransport;
import dev.mesh.groups.link.ServiceMessages;
import dev.mesh.groups.link.UnreachableLinks;
import dev.mesh.persistence.serialization.WireTraffic;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects this peer's replicas to those of other peers. One event loop runs the replicas and their
 * streams. The same loop writes to the store, after it has sent the waiting messages. Messages for
 * a group without a replica here are dropped.
 */
final class ReplicaStreams implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStreams.class);

  private final Store store;
  private final PeerAdmission admission;
  private final ReplicaProxy replicas;
  private final ServiceMessages services;
  private final LinkProbes probes;
  private final CoalescedHeartbeats heartbeats;
  private final ActorRef<LinkedCalls.Command> calls;

  private volatile LinkTransport links;
  private volatile ActorRef<LinkResolver.Command> resolver;

  /** Opens the streams; waits for the server socket. */
  ReplicaStreams(ActorContext<?> context, ReplicaManager.Environment environment) {
    GroupSettings settings = environment.settings();
    EventLoop loop = EventLoop.of(context.getSystem()).join();
    store = environment.store();
    admission = environment.admission();
    replicas = environment.replicas();
    services = environment.services();
    probes = LinkProbes.get(context.getSystem());
    heartbeats =
        new CoalescedHeartbeats(
            loop, settings.raft().timing().idleHeartbeatMillis(), this::sendNow);
    calls =
        context.spawn(
            LinkedCalls.create(new LinkedCalls.Streams(this::offerCall, this::sendReply), replicas),
            "calls",
            loop());
    links =
        LinkTransport.open(
            LinkTransport.Settings.of(
                context.getSystem(),
                admission.mesh().id(),
                environment.self(),
                settings.linkPort(),
                Math.max(settings.maxFrameBytes(), remotingFrameBytes(context))),
            loop,
            host(WireTraffic.get(context.getSystem()), UnreachableLinks.get(context.getSystem())));
    resolver =
        context.spawn(
            LinkResolver.create(
                environment.self(), environment.refs(), links, settings.advertisedLinkPort()),
            LinkResolver.NAME,
            loop());
    environment.links().forwardTo(resolver);
    services.sendOver(links);
    probes.sendOver(links, loop);
    store.writeOn(Optional.of(links.afterSending()));
  }

  /** Returns the size of the largest message that remoting carries, and so of the largest reply. */
  private static int remotingFrameBytes(ActorContext<?> context) {
    String key = "pekko.remote.artery.advanced.maximum-frame-size";
    return Math.toIntExact(context.getSystem().settings().config().getBytes(key));
  }

  ActorRef<LinkedCalls.Command> calls() {
    return calls;
  }

  private boolean offerCall(PeerId to, Bytes frame) {
    return !admission.isSilenced() && links.isOpenTo(to) && links.sendCall(to, frame);
  }

  private void sendReply(PeerId to, Bytes frame) {
    if (!links.sendCall(to, frame)) {
      LOG.error(
          "An answer of {} bytes for {} is too large for one message, and is dropped",
          frame.length(),
          to);
    }
  }

  /** Returns the dispatcher of replicas: the single thread that also serves their streams. */
  static DispatcherSelector loop() {
    return DispatcherSelector.fromConfig(EventLoop.DISPATCHER);
  }

  private LinkTransport.Host host(WireTraffic traffic, UnreachableLinks unreachable) {
    return new LinkTransport.Host() {
      @Override
      public void onMessage(PeerId from, LinkMessage message) {
        RaftEnvelope envelope = new RaftEnvelope(from, message.incarnation(), message.message());
        if (!heartbeats.handle(message.group(), envelope)) {
          replicas.replica(message.group()).ifPresent(replica -> replica.tell(envelope));
        }
      }

      @Override
      public void onMessage(PeerId from, Bytes message) {
        services.onMessage(from, message);
      }

      @Override
      public void onCall(PeerId from, Bytes frame) {
        calls.tell(new LinkedCalls.Received(from, CallFrame.fromBytes(frame)));
      }

      @Override
      public void onProbe(PeerId from, boolean isAnswer) {
        probes.onHeard(from);
        if (!isAnswer && resolver != null) { // null while the constructor runs
          links.sendProbe(from, true);
        }
      }

      @Override
      public void onSent(int messages) {
        traffic.countSent(messages);
      }

      @Override
      public void resolve(PeerId peer) {
        resolver.tell(new LinkResolver.Resolve(peer));
      }

      @Override
      public void onReached(PeerId peer) {
        unreachable.onReached(peer);
      }

      @Override
      public void onNotReached(PeerId peer, HostPort address) {
        unreachable.onNotReached(peer, address);
      }

      @Override
      public long folderStamp() {
        return admission.stamp();
      }

      @Override
      public boolean isAdmitted(PeerId peer, long folderStamp) {
        return admission.isAdmitted(peer, folderStamp);
      }
    };
  }

  /** Sets the receiver of a group's short heartbeats. Called on the replica's thread. */
  void onShortHeartbeat(GroupId group, Optional<Consumer<RaftEnvelope>> receiver) {
    heartbeats.register(group, receiver);
  }

  /** Sends a replica's message. Called on the replica's thread. */
  void send(PeerId to, LinkMessage message) {
    if (admission.isSilenced()) {
      return;
    }
    if (message.message().isShortHeartbeat()) {
      heartbeats.send(to, message);
    } else {
      links.send(to, message);
    }
  }

  private void sendNow(PeerId to, List<LinkMessage> messages) {
    links.send(to, messages);
  }

  @Override
  public void close() {
    store.writeOn(Optional.empty());
    links.close();
  }
}
