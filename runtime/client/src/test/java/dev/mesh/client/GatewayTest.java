package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client at a proxy, whose answers the tests list in advance. */
class GatewayTest {
  private static final String WRITTEN = "{\"version\":1,\"value\":1}";

  private record Answer(int status, String body, boolean isOfNewPeer) {}

  private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private HttpServer proxy;
  private RemoteMesh mesh;

  @BeforeEach
  void start() throws IOException {
    proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
          Answer answer =
              Objects.requireNonNullElse(answers.poll(), new Answer(502, "away", false));
          if (answer.isOfNewPeer()) {
            exchange.getResponseHeaders().add("Mesh-Api", "2");
          }
          exchange.sendResponseHeaders(answer.status(), 0);
          exchange.getResponseBody().write(answer.body().getBytes(UTF_8));
          exchange.close();
        });
    proxy.start();
    String address = "http://127.0.0.1:" + proxy.getAddress().getPort();
    mesh = RemoteMesh.at(address + "/a", address + "/b");
  }

  @AfterEach
  void stop() {
    proxy.stop(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {502, 503, 504})
  void aReadGoesOnToTheNextAddressAndAWriteDoesNot(int status) {
    answers.add(new Answer(status, "<html>", false));
    answers.add(new Answer(200, "{\"paused\":[]}", true));
    assertEquals(List.of(), mesh.paused());

    answers.add(new Answer(status, "<html>", false));
    ClientException failure =
        assertThrows(ClientException.class, () -> mesh.memory("ns").add("k", 1));
    assertFalse(failure.outcomeKnown());
    assertTrue(failure.isTemporary());
    assertEquals(
        List.of("GET /a/v1/kinds", "GET /b/v1/kinds", "POST /b/v1/memory/ns/k?add=1&method=PUT"),
        requests);
  }

  @Test
  void aPeerOfAnEarlierReleaseGetsThePlainFormUntilItIsUpgraded() {
    answers.add(new Answer(405, "{\"error\":\"method-not-allowed\",\"message\":\"no\"}", false));
    Stream.of(false, true, true).forEach(isNew -> answers.add(new Answer(200, WRITTEN, isNew)));
    for (int i = 0; i < 3; i++) {
      mesh.put("ns", "/k", new byte[1]);
    }
    String safe = "POST /a/v1/memory/ns/*?segment=%2Fk&method=PUT";
    String plain = "PUT /a/v1/memory/ns/%2Fk";
    assertEquals(List.of(safe, plain, plain, safe), requests);
  }

  @Test
  void aWatchOutlivesAStreamThatEndsInsideAnEvent() throws Exception {
    String event =
        "event: put\nid: %1$d\ndata: {\"key\":\"k%1$d\",\"version\":1,\"revision\":%1$d}\n\n";
    answers.add(new Answer(200, event.formatted(1) + event.formatted(2).substring(0, 30), true));
    answers.add(new Answer(502, "<html>", false));
    answers.add(new Answer(200, event.formatted(2), true));
    BlockingQueue<String> keys = new LinkedBlockingQueue<>();
    Watch watch = mesh.watch("ns", "", change -> keys.add(change.key()));
    try (watch) {
      assertEquals("k1", keys.poll(1, TimeUnit.MINUTES));
      assertEquals("k2", keys.poll(1, TimeUnit.MINUTES));
    }
    assertTrue(requests.get(2).endsWith("since=1"), requests::toString);
  }
}
