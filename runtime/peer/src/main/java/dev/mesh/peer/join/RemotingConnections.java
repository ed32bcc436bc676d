package dev.mesh.peer.join;

import static org.apache.pekko.actor.ActorRef.noSender;
import static scala.jdk.javaapi.CollectionConverters.asJava;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import jdk.net.ExtendedSocketOptions;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.io.TcpMessage;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the TCP connections of Pekko's remoting. Remoting treats an aborted connection like one
 * that the network has reset: it connects again, and repeats its system messages.
 *
 * <p>Pekko has no public way to reach these connections. Each is an actor below the TCP manager,
 * and the arguments of the actor name its address or its socket. Thread-safe.
 */
public final class RemotingConnections {
  private static final Logger LOG = LoggerFactory.getLogger(RemotingConnections.class);

  private static final int KEEP_ALIVE_SECONDS = 30;

  private RemotingConnections() {}

  /**
   * Aborts the connections to an address, and loses the messages that they have not delivered.
   *
   * @param address host:port, as remoting spells it
   */
  public static void abort(ActorSystem system, String address) {
    if (((ExtendedActorSystem) system).provider() instanceof RemoteActorRefProvider remote
        && remote.transport() instanceof ArteryTransport artery) {
      int ownPort = artery.bindAddress().address().getPort().orElseThrow();
      visit(Tcp.get(system).manager(), address, ownPort);
    }
  }

  private static void visit(ActorRef actor, String address, int ownPort) {
    if (!(actor instanceof ActorRefWithCell local)) {
      return;
    }
    for (Object argument : asJava(local.underlying().props().args())) {
      if (argument instanceof Tcp.Connect it && hostPort(it.remoteAddress()).equals(address)) {
        actor.tell(TcpMessage.abort(), noSender());
      } else if (argument instanceof SocketChannel incoming
          && incoming.socket().getLocalPort() == ownPort) {
        keepAlive(incoming);
      }
    }
    asJava(local.children()).forEach(child -> visit(child, address, ownPort));
  }

  private static String hostPort(InetSocketAddress address) {
    return address.getHostString() + ":" + address.getPort();
  }

  /**
   * Makes the operating system probe an incoming connection. The other peer aborts its connections,
   * too, and the cut swallows its resets. Without probes, this end would stay open for ever.
   */
  private static void keepAlive(SocketChannel incoming) {
    try {
      if (incoming.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
        incoming.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
      }
      incoming.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    } catch (IOException e) {
      LOG.debug("A connection has closed meanwhile", e);
    }
  }
}
