package dev.mesh.peer.join;

import dev.mesh.libraries.RepeatedWarnings;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.io.Dns;
import org.apache.pekko.io.dns.AAAARecord;
import org.apache.pekko.io.dns.ARecord;
import org.apache.pekko.io.dns.DnsProtocol;
import org.apache.pekko.io.dns.ResourceRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the connections of Pekko's remoting that lead to the wrong place. Pekko looks up a name
 * only when it connects, and keeps a connection even if the other end drops every message. A
 * connection is replaced in two cases:
 *
 * <ul>
 *   <li>Its name has lost an IP address. The look-ups go through Pekko's cache, so they see the
 *       addresses that the connections have used.
 *   <li>Another actor system has received its handshake. Pekko repeats the handshake every {@code
 *       inject-handshake-interval}.
 * </ul>
 *
 * <p>The links between replicas need no such watch, because their receiver closes a stream that is
 * meant for another peer.
 */
final class ConnectionWatch extends AbstractBehavior<ConnectionWatch.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionWatch.class);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofMinutes(1);

  sealed interface Command {}

  /** A handshake for {@code called} has arrived at {@code reached}; both are host:port. */
  record Misdirected(String called, String reached) implements Command {}

  /** The result of a look-up; without addresses if the look-up has failed. */
  record LookedUp(Address address, Set<InetAddress> ips) implements Command {}

  private enum Tick implements Command {
    INSTANCE
  }

  private final ArteryConnections connections;
  private final RepeatedWarnings warnings = new RepeatedWarnings();
  private final Map<Address, Set<InetAddress>> lastIps = new HashMap<>();
  private final Set<Address> lookingUp = new HashSet<>();

  /** These wait for the next tick, because each new connection may be misdirected again. */
  private final Map<Address, String> misdirected = new HashMap<>();

  /** Creates the actor, which checks the connections once in each {@code interval}. */
  static Behavior<Command> create(ArteryConnections connections, Duration interval) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(Tick.INSTANCE, interval);
      return Behaviors.setup(context -> new ConnectionWatch(context, connections));
    });
  }

  private ConnectionWatch(ActorContext<Command> context, ArteryConnections connections) {
    super(context);
    this.connections = connections;
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Misdirected.class, this::onMisdirected)
        .onMessage(LookedUp.class, this::onLookedUp)
        .onMessageEquals(Tick.INSTANCE, this::onTick)
        .build();
  }

  /** Pekko itself replaces a connection whose first handshake gets no answer. */
  private Behavior<Command> onMisdirected(Misdirected handshake) {
    connections.addresses().stream()
        .filter(address -> JoinCheck.hostPort(address).equals(handshake.called()))
        .filter(connections::hasHandshake)
        .forEach(address -> misdirected.put(address, handshake.reached()));
    return this;
  }

  private Behavior<Command> onTick() {
    misdirected.forEach((address, reached) -> reconnect(address, "it leads to " + reached));
    misdirected.clear();
    List<Address> named = connections.addresses().stream().filter(it -> hasName(it)).toList();
    lastIps.keySet().retainAll(Set.copyOf(named));
    for (Address address : named) {
      if (connections.isInUse(address) && lookingUp.add(address)) {
        lookUp(address);
      }
    }
    return this;
  }

  private static boolean hasName(Address address) {
    return address
        .getHost()
        .filter(host -> !NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host))
        .isPresent();
  }

  /** Pekko's resolver answers the sender, so each look-up has a child that takes the answer. */
  private void lookUp(Address address) {
    ActorRef<Command> self = getContext().getSelf();
    Behavior<Object> receiver =
        Behaviors.withTimers(timers -> {
          timers.startSingleTimer(Tick.INSTANCE, LOOKUP_TIMEOUT);
          return Behaviors.receiveMessage(answer -> {
            self.tell(
                new LookedUp(
                    address, answer instanceof DnsProtocol.Resolved it ? ips(it) : Set.of()));
            return Behaviors.stopped();
          });
        });
    Dns.get(getContext().getSystem())
        .manager()
        .tell(
            DnsProtocol.resolve(address.getHost().orElseThrow()),
            Adapter.toClassic(getContext().spawnAnonymous(receiver)));
  }

  private static Set<InetAddress> ips(DnsProtocol.Resolved answer) {
    Set<InetAddress> ips = new HashSet<>();
    for (ResourceRecord record : answer.getRecords()) {
      if (record instanceof ARecord it) {
        ips.add(it.ip());
      } else if (record instanceof AAAARecord it) {
        ips.add(it.ip());
      }
    }
    return ips;
  }

  /** A failure of the name service must not end a connection that works. */
  private Behavior<Command> onLookedUp(LookedUp result) {
    lookingUp.remove(result.address());
    if (!result.ips().isEmpty()) {
      Set<InetAddress> before = lastIps.put(result.address(), result.ips());
      if (before != null && !result.ips().containsAll(before)) {
        String ips =
            result.ips().stream().map(NetUtil::toAddressString).collect(Collectors.joining(", "));
        reconnect(result.address(), "the name has moved to " + ips);
      }
    }
    return this;
  }

  private void reconnect(Address address, String why) {
    String peer = JoinCheck.hostPort(address);
    RemotingConnections.abort(getContext().getSystem().classicSystem(), peer);
    warnings.log(LOG, "Replacing the connection to %s: %s".formatted(peer, why));
  }
}
