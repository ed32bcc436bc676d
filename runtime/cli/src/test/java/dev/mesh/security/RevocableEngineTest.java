package dev.mesh.security;

import static dev.mesh.cli.node.TestNode.command;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevocableEngineTest {
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final int HANDSHAKE_ROUNDS = 20;

  @TempDir private Path folder;

  /** Pekko's TLS stage reads again after each exception, without a bound and on the same stack. */
  @Test
  void throwsOnceForARevokedKeyAndIsThenClosed() throws IOException {
    command(0, "keys init --dir", folder.toString());
    command(0, "keys issue stolen --dir", folder.toString());
    PeerKeys own = keys("peer.pem");
    SSLEngine server = own.newServerEngine();
    server.setNeedClientAuth(true);
    SSLEngine client = keys("stolen.pem").newClientEngine();
    for (int round = 0; round < HANDSHAKE_ROUNDS; round++) {
      deliver(wrap(client, 0), server);
      deliver(wrap(server, 0), client);
    }
    assertEquals(1, deliver(wrap(client, 1), server));

    own.revoked().revoke(own.idOf("stolen"), folder);

    ByteBuffer unread = wrap(client, 1);
    SSLException refusal = assertThrows(SSLException.class, () -> deliver(unread, server));
    assertTrue(refusal.getMessage().contains("is revoked"), refusal.getMessage());
    SSLEngineResult again = server.unwrap(unread, ByteBuffer.allocate(BUFFER_BYTES));
    assertEquals(SSLEngineResult.Status.CLOSED, again.getStatus());
    assertEquals(0, again.bytesProduced());
    assertTrue(server.isInboundDone());
  }

  private PeerKeys keys(String file) {
    Map<String, String> settings =
        Map.of(PeerKeys.SETTING, folder.resolve(file).toString(), "mesh.data-dir", "");
    return PeerKeys.of(ConfigFactory.parseMap(settings)).orElseThrow();
  }

  /** Returns the next record of an engine: a step of the handshake, or that many bytes of data. */
  private static ByteBuffer wrap(SSLEngine sender, int bytes) throws SSLException {
    ByteBuffer wire = ByteBuffer.allocate(BUFFER_BYTES);
    sender.wrap(ByteBuffer.allocate(bytes), wire);
    return wire.flip();
  }

  /** Returns how many bytes of data the receiver has found in a record. */
  private static int deliver(ByteBuffer wire, SSLEngine receiver) throws SSLException {
    int bytes = receiver.unwrap(wire, ByteBuffer.allocate(BUFFER_BYTES)).bytesProduced();
    for (Runnable task; (task = receiver.getDelegatedTask()) != null; ) {
      task.run();
    }
    return bytes;
  }
}
