package dev.mesh.peer.join;

import static org.apache.pekko.actor.ActorRef.noSender;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.junit.jupiter.api.Test;

/** Guards the internals of Pekko that {@link RemotingConnections} relies on. */
class RemotingConnectionsTest {
  private static final int TIMEOUT_MILLIS = 60_000;

  /** A connection begins with four magic bytes and the id of its stream. */
  private static final int HEADER_BYTES = 5;

  /** Remoting repeats its handshake for as long as the test runs. */
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = remote
              pekko.remote.artery {
                canonical { hostname = "127.0.0.1", port = 0 }
                bind.bind-timeout = 1m
                advanced {
                  handshake-timeout = 10m
                  handshake-retry-interval = 100ms
                  outbound-restart-backoff = 100ms
                  shutdown-flush-timeout = 10ms
                  tcp.connection-timeout = 1m
                }
              }
              """)
          .withFallback(ConfigFactory.defaultReference());

  @Test
  void remotingConnectsAgainAfterAnAbort() throws IOException {
    ActorSystem system = ActorSystem.create("aborting", CONFIG);
    try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout(TIMEOUT_MILLIS);
      String address = "127.0.0.1:" + server.getLocalPort();
      system.actorSelection("pekko://other@" + address + "/user/any").tell("hello", noSender());
      try (Socket first = acceptControlStream(server)) {
        RemotingConnections.abort(system, address);
        assertThrows(SocketException.class, () -> first.getInputStream().readAllBytes());
      }
      acceptControlStream(server).close();
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }

  /**
   * Accepts the next connection of the control stream. Ordinary messages have a connection of their
   * own, which may come first and is aborted, too.
   */
  private static Socket acceptControlStream(ServerSocket server) throws IOException {
    while (true) {
      Socket connection = server.accept();
      if (isControlStream(connection)) {
        return connection;
      }
      connection.close();
    }
  }

  private static boolean isControlStream(Socket connection) throws IOException {
    try {
      connection.setSoTimeout(TIMEOUT_MILLIS);
      byte[] header = connection.getInputStream().readNBytes(HEADER_BYTES);
      return header.length == HEADER_BYTES
          && header[HEADER_BYTES - 1] == ArteryTransport.ControlStreamId();
    } catch (SocketException aborted) {
      return false;
    }
  }
}
