package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.events.PeerMode;
import dev.mesh.http.wire.Limits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A temporary problem lets an {@code EventSource} come back, and stays an error for programs. */
class EventSourcesTest extends RouteTest {
  private static final String EVENTS = "Accept: text/event-stream";
  private static final String[] BROWSER = {
    EVENTS, "User-Agent: Mozilla/5.0 (X11)", "Cache-Control: no-cache"
  };
  private static final String WATCH = "GET /v1/memory/flags?watch=true";
  private static final String PASS = "GET /v1/passes/a";
  private static final int CONNECTIONS = 8;

  private final List<RawClient> clients = new ArrayList<>();
  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void close() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    servers.forEach(it -> it.stop().toCompletableFuture().join());
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET /v1/tasks/a/stream", WATCH})
  void aStartingPeerRefusesOnlyPrograms(String request) throws IOException {
    peer.become(PeerMode.STARTING);

    assertComesBack(connect(peer.port()).head(request, BROWSER));
    assertEquals(503, connect(peer.port()).head(request, EVENTS).read().status());
    assertEquals(503, connect(peer.port()).head(request, EVENTS, BROWSER[1]).read().status());
  }

  @Test
  void aStoppingPeerLetsThePassComeBack() throws Exception {
    HttpServer server = startSmallServer();
    var begun = peer.fakeMemory("mesh.passes").holdReads(2);
    RawClient browser = connect(server.address().getPort()).head(PASS, EVENTS);
    RawClient program = connect(server.address().getPort()).head(PASS);
    begun.await();
    server.stop();

    assertComesBack(browser);
    assertEquals(503, program.read().status());
  }

  @Test
  void theLimitOfStreamsLetsABrowserComeBack() throws IOException {
    int port = startSmallServer().address().getPort();
    for (int i = 0; i < CONNECTIONS - 1; i++) {
      assertEquals(200, connect(port).head(WATCH).readHead().status());
    }

    assertComesBack(connect(port).head(WATCH, BROWSER));
    assertEquals(429, connect(port).head(WATCH, EVENTS).read().status());
  }

  @Test
  void theLimitOfConnectionsLetsThePassComeBack() throws IOException {
    int port = startSmallServer().address().getPort();
    for (int i = 0; i < CONNECTIONS; i++) {
      assertEquals(200, connect(port).head("GET /v1/health").read().status());
    }

    assertComesBack(connect(port).head(PASS, EVENTS));
    assertEquals(429, connect(port).head(PASS).read().status());
  }

  @Test
  void aFinalRefusalAndAnUnsentSignalStayErrors() throws IOException {
    assertEquals(401, connect(peer.port()).head(PASS, BROWSER).read().status());
    assertEquals(404, connect(peer.port()).head("GET /v1/tasks/a/stream", BROWSER).read().status());
    peer.become(PeerMode.STARTING);
    assertEquals(503, connect(peer.port()).head("POST /v1/passes/a", EVENTS).read().status());
  }

  private static void assertComesBack(RawClient client) throws IOException {
    RawClient.Answer answer = client.read();
    assertEquals(200, answer.status(), answer.body());
    assertEquals("text/event-stream", answer.headers().get("content-type"));
    assertEquals("*", answer.headers().get("access-control-allow-origin"));
    assertEquals("retry: 1000\n\n", answer.body());
  }

  private HttpServer startSmallServer() {
    Duration patience = Duration.ofMinutes(2);
    Limits limits = new Limits(CONNECTIONS, 1 << 20, 4096, patience, patience);
    servers.add(HttpServer.start(peer, FakePeer.settings(0), limits));
    return servers.get(servers.size() - 1);
  }

  private RawClient connect(int port) throws IOException {
    clients.add(new RawClient(port));
    return clients.get(clients.size() - 1);
  }
}
