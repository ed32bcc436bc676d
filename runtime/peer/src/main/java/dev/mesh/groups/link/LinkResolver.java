package dev.mesh.groups.link;

import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.PeerId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Asks the resolvers of other peers for the addresses of their streams, and tells them this peer's
 * address when they ask. Runs on the event loop of the {@link LinkTransport}.
 */
public final class LinkResolver extends AbstractBehavior<LinkResolver.Command> {
  /** The actor's name. Other peers reach it through the proxy {@link PeerActor#LINKS}. */
  public static final String NAME = "link-resolver";

  /** The minimum time between two questions to the same peer. */
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  public sealed interface Command {}

  /** Asks for the address of {@code peer}. {@link LinkTransport#connect} gets the answer. */
  public record Resolve(PeerId peer) implements Command {}

  /** Asks another peer for the address of its streams. */
  record GetAddress(ActorRef<Address> replyTo) implements Command, WireMessage {}

  /** The address where {@code peer} accepts streams. */
  record Address(PeerId peer, String host, int port) implements Command, WireMessage {}

  private final PeerId self;
  private final PeerRefs refs;
  private final LinkTransport links;
  private final String host;
  private final int port;
  private final Map<PeerId, Long> askedAt = new HashMap<>();

  /**
   * Creates the actor.
   *
   * @param advertisedPort the port that other peers are told; 0 for that of {@code links}
   */
  public static Behavior<Command> create(
      PeerId self, PeerRefs refs, LinkTransport links, int advertisedPort) {
    int port = advertisedPort == 0 ? links.port() : advertisedPort;
    return Behaviors.setup(context -> new LinkResolver(context, self, refs, links, port));
  }

  private LinkResolver(
      ActorContext<Command> context, PeerId self, PeerRefs refs, LinkTransport links, int port) {
    super(context);
    this.self = self;
    this.refs = refs;
    this.links = links;
    this.port = port;
    this.host = context.getSystem().address().getHost().get();
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Resolve.class, this::onResolve)
        .onMessage(GetAddress.class, this::onGetAddress)
        .onMessage(Address.class, this::onAddress)
        .build();
  }

  private Behavior<Command> onResolve(Resolve resolve) {
    long nowNanos = System.nanoTime();
    Long before = askedAt.get(resolve.peer());
    if (before == null || nowNanos - before >= MIN_INTERVAL.toNanos()) {
      askedAt.put(resolve.peer(), nowNanos);
      refs.<Command>at(resolve.peer(), PeerActor.LINKS)
          .ifPresent(resolver -> resolver.tell(new GetAddress(getContext().getSelf().narrow())));
    }
    return this;
  }

  private Behavior<Command> onGetAddress(GetAddress request) {
    request.replyTo().tell(new Address(self, host, port));
    return this;
  }

  private Behavior<Command> onAddress(Address address) {
    links.connect(address.peer(), address.host(), address.port());
    return this;
  }
}
