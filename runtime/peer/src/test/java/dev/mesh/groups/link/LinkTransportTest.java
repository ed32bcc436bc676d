package dev.mesh.groups.link;

import static dev.mesh.groups.link.LinkEndpoints.A;
import static dev.mesh.groups.link.LinkEndpoints.B;
import static dev.mesh.groups.link.LinkEndpoints.heartbeat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests streams over real sockets. */
class LinkTransportTest {
  private static final MeshId OTHER_MESH = new MeshId("ffffffffffffffffffffffffffffffff");

  private final LinkEndpoints endpoints = new LinkEndpoints();

  @AfterEach
  void endAll() {
    endpoints.close();
  }

  @Test
  void deliversMessagesInOrderFromBeforeTheFirstConnection() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    for (int round = 0; round < 50; round++) {
      a.send(B, heartbeat(round));
    }
    await().until(() -> b.received.size() == 50);
    for (int round = 0; round < 50; round++) {
      assertEquals(
          new LinkEndpoints.Received(A, LinkEndpoints.wrap(heartbeat(round))),
          b.received.get(round));
    }
  }

  @Test
  void deliversLargeMessagesInBothDirections() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    Message large = append(LinkEndpoints.MAX_FRAME - 1024);
    a.send(B, large);
    b.send(A, large);
    await().until(() -> a.received.size() == 1 && b.received.size() == 1);
    assertEquals(large, a.received.get(0).message());
    assertEquals(large, b.received.get(0).message());
  }

  @Test
  void deliversMessagesOfServicesOfAnyLength() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    List<Bytes> messages = List.of(Bytes.wrap(new byte[1]), Bytes.wrap(new byte[60_000]));
    messages.forEach(message -> a.sendToService(B, message));
    await().until(() -> b.serviceMessages.equals(messages));
  }

  @Test
  void deliversProbesAndTheirAnswers() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.loop.execute(() -> a.links.sendProbe(B, false));
    a.loop.execute(() -> a.links.sendProbe(B, true));
    await().until(() -> b.probesAreAnswers.equals(List.of(false, true)));
  }

  @Test
  void countsEachMessageOfAFrame() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    endpoints.open(B);
    LinkMessage beat = LinkEndpoints.wrap(heartbeat(1));
    a.loop.execute(() -> a.links.send(B, List.of(beat, beat, beat)));
    a.sendToService(B, Bytes.utf8("call"));
    await().until(() -> a.sent.get() == 4);
  }

  @Test
  void reconnectsAfterAMessageThatIsTooLarge() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.send(B, heartbeat(1));
    await().until(() -> b.received.size() == 1);
    a.send(B, append(LinkEndpoints.MAX_FRAME + 1));
    await()
        .until(() -> {
          a.send(B, heartbeat(2));
          return b.received.size() > 1;
        });
    assertEquals(heartbeat(2), b.received.get(1).message());
  }

  @Test
  void refusesAStreamOfAnotherMesh() {
    LinkEndpoints.Endpoint a = endpoints.open(A, OTHER_MESH, 0, LinkTls.NONE);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.send(B, heartbeat(1));
    await()
        .until(() -> {
          a.send(B, heartbeat(2));
          return a.resolved.size() > 2; // connected, refused, and looking for the address again
        });
    assertTrue(b.received.isEmpty());
  }

  @Test
  void ignoresAPeerUntilItIsAdmitted() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.folderStamp = 6;
    b.minFolderStamp = 7;
    a.send(B, heartbeat(1));
    await()
        .until(() -> {
          a.send(B, heartbeat(2));
          return a.resolved.size() > 2;
        });
    assertTrue(b.received.isEmpty());
    a.folderStamp = 7;
    await()
        .until(() -> {
          a.send(B, heartbeat(3));
          return !b.received.isEmpty();
        });
  }

  @Test
  void findsAPeerThatReturnsAtAnotherAddress() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.send(B, heartbeat(1));
    await().until(() -> b.received.size() == 1);
    endpoints.end(b);
    LinkEndpoints.Endpoint again = endpoints.open(B);
    await()
        .until(() -> {
          a.send(B, heartbeat(2));
          return !again.received.isEmpty();
        });
  }

  @Test
  void replacesAConnectionWithoutHeartbeats() throws IOException {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      endpoints.move(B, silent.getLocalPort());
      a.send(B, heartbeat(1));
      LinkEndpoints.Endpoint b = endpoints.open(B);
      await()
          .until(() -> {
            a.send(B, heartbeat(2));
            return !b.received.isEmpty();
          });
    }
  }

  @Test
  void keepsAnIdleConnection() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    LinkEndpoints.Endpoint b = endpoints.open(B);
    a.send(B, heartbeat(1));
    await().until(() -> b.received.size() == 1);
    AtomicInteger resolved = new AtomicInteger(a.resolved.size());
    // Try several pauses, because a busy machine may miss heartbeats and reconnect.
    await("a pause of twice the idle time-out without a new connection")
        .pollInterval(Duration.ofMillis(4500))
        .until(() -> resolved.getAndSet(a.resolved.size()) == a.resolved.size());
    a.send(B, heartbeat(2));
    await().until(() -> b.received.size() == 2);
  }

  @Test
  void namesAPortThatIsInUse() {
    LinkEndpoints.Endpoint a = endpoints.open(A);
    String refusal =
        assertThrows(
                IllegalStateException.class,
                () -> endpoints.open(B, LinkEndpoints.MESH, a.links.port(), LinkTls.NONE))
            .getMessage();
    assertTrue(refusal.contains("127.0.0.1:" + a.links.port()), refusal);
  }

  private static Message append(int bytes) {
    Entry entry = new Entry(1, 3, EntryType.COMMANDS, Bytes.wrap(new byte[bytes]));
    return new Message.AppendEntries(3, 0, 0, List.of(entry), 0, 1);
  }
}
