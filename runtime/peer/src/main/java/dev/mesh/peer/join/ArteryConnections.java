package dev.mesh.peer.join;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.tcp.ArteryTcpTransport;
import scala.jdk.javaapi.CollectionConverters;

/** What Pekko's remoting knows of its outgoing connections, read from its internal API. */
final class ArteryConnections {
  private final ArteryTcpTransport transport;

  private ArteryConnections(ArteryTcpTransport transport) {
    this.transport = transport;
  }

  /** Returns the connections of an actor system; empty if its remoting does not use Artery TCP. */
  static Optional<ArteryConnections> of(ActorSystem<?> system) {
    ExtendedActorSystem classic = (ExtendedActorSystem) Adapter.toClassic(system);
    return classic.provider() instanceof RemoteActorRefProvider remote
            && remote.transport() instanceof ArteryTcpTransport tcp
        ? Optional.of(new ArteryConnections(tcp))
        : Optional.empty();
  }

  /** Returns the addresses to which this system has sent messages. Pekko forgets them in hours. */
  List<Address> addresses() {
    return List.copyOf(CollectionConverters.asJava(transport.remoteAddresses()));
  }

  /** Returns whether messages were sent to an address in the last few minutes. */
  boolean isInUse(Address address) {
    return transport.association(address).isOrdinaryMessageStreamActive();
  }

  /** Returns whether an actor system has ever introduced itself with this address. */
  boolean hasHandshake(Address address) {
    return transport.association(address).associationState().uniqueRemoteAddress().isDefined();
  }
}
