package dev.mesh.peer.join;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.tcp.ArteryTcpTransport;
import org.apache.pekko.stream.SharedKillSwitch;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The outgoing TCP connections of Pekko's remoting. Pekko has no API that closes a connection
 * without a quarantine, so this class uses the internals with which Pekko closes idle connections.
 */
final class ArteryConnections {
  private static final int CONTROL_STREAM = 0;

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

  /**
   * Closes the connections to an address. The next message opens a new one. Messages on their way
   * are lost, except for system messages, which Pekko sends again.
   *
   * @throws ReflectiveOperationException if this version of Pekko has other internals
   */
  void reconnect(Address address) throws ReflectiveOperationException {
    Association association = transport.association(address);
    var idle = Association.OutboundStreamStopIdleSignal$.MODULE$;
    // Without this reason, Pekko counts a failure, and too many failures end the actor system.
    Method setStopReason =
        Association.class.getDeclaredMethod(
            "setStopReason", int.class, Association.StopSignal.class);
    setStopReason.setAccessible(true);
    for (var stream : streams(association).entrySet()) {
      if (stream.getKey() != CONTROL_STREAM) {
        setStopReason.invoke(association, stream.getKey(), idle);
        abort(stream.getValue().streamKillSwitch(), idle);
      }
    }
    // The control stream numbers the system messages, so only its connection may end.
    abort(association.associationState().controlIdleKillSwitch(), idle);
  }

  private static void abort(SharedKillSwitch killSwitch, Throwable reason) {
    if (killSwitch != null) {
      killSwitch.abort(reason);
    }
  }

  @SuppressWarnings("unchecked") // the type of Pekko's field
  private static Map<Integer, Association.OutboundStreamMatValues> streams(Association association)
      throws ReflectiveOperationException {
    Field field = Association.class.getDeclaredField("streamMatValues");
    field.setAccessible(true);
    Object streams = ((AtomicReference<?>) field.get(association)).get();
    return CollectionConverters.asJava(
        (scala.collection.Map<Integer, Association.OutboundStreamMatValues>) streams);
  }
}
