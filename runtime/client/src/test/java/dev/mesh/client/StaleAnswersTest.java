package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mesh.task.usercode.HandlerCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client of three mock peers, each of which always gives the same answer. */
class StaleAnswersTest {
  private record Answer(int status, String body, boolean isStale) {}

  private static final String TASK = "/v1/tasks/pay";
  private static final Answer PAID = new Answer(200, "{\"status\":\"completed\"}", false);
  private static final Answer OLD_FAILURE = new Answer(200, "{\"status\":\"failed\"}", true);
  private static final Answer OLD_OPEN = new Answer(200, "{\"status\":\"queued\"}", true);
  private static final Answer OLD_GONE = new Answer(410, refusal("gone"), true);
  private static final Answer AWAY = new Answer(503, refusal("starting"), false);

  private final Map<String, Answer> answers = new ConcurrentHashMap<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private HttpServer server;

  private static String refusal(String code) {
    return "{\"error\":\"%s\",\"message\":\"no\"}".formatted(code);
  }

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String peer = exchange.getRequestURI().getPath().substring(1, 2);
          asked.add(peer);
          Answer answer = answers.get(peer);
          if (answer.isStale()) {
            exchange.getResponseHeaders().add("Mesh-Stale", "true");
          }
          exchange.sendResponseHeaders(answer.status(), 0);
          exchange.getResponseBody().write(answer.body().getBytes(UTF_8));
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    HandlerCalls.leave();
    server.stop(0);
  }

  private MeshClient clientOf(Answer a, Answer b, Answer c) {
    answers.putAll(Map.of("a", a, "b", b, "c", c));
    String base = "http://127.0.0.1:%d/".formatted(server.getAddress().getPort());
    List<URI> peers = Stream.of("a", "b", "c").map(it -> URI.create(base + it)).toList();
    return new MeshClient(peers, Credentials.NONE, Duration.ZERO);
  }

  private static String statusAt(MeshClient client) {
    return client.get(TASK).path("status").asText();
  }

  @Test
  void findsTheFreshAnswerAndStaysWithItsPeer() {
    MeshClient client = clientOf(OLD_FAILURE, OLD_GONE, PAID);
    assertEquals("completed", statusAt(client));
    assertEquals("completed", statusAt(client));
    assertEquals(List.of("a", "b", "c", "c"), asked);
  }

  @Test
  void prefersAFreshRefusal() {
    MeshClient client = clientOf(OLD_FAILURE, new Answer(404, refusal("not-found"), false), PAID);
    assertEquals(
        ClientException.Reason.NOT_FOUND,
        assertThrows(ClientException.class, () -> statusAt(client)).reason());
  }

  @Test
  void doesNotBelieveAStaleRefusal() {
    assertEquals("completed", statusAt(clientOf(OLD_GONE, PAID, PAID)));
  }

  @Test
  void returnsTheStaleAnswerIfNoPeerHasMore() {
    assertEquals("failed", statusAt(clientOf(OLD_FAILURE, AWAY, new Answer(404, "<html>", false))));
    assertEquals(List.of("a", "b", "c"), asked);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/memory/n/k?consistency=stale", "/v1/peers", "/v1/upgrade"})
  void staysForAReadThatAsksForOnePeersCopy(String path) {
    HandlerCalls.enter();
    clientOf(OLD_FAILURE, PAID, PAID).get(path);
    assertEquals(List.of("a"), asked);
  }

  @Test
  void givesAHandlerAFreshAnswerOrATemporaryError() {
    HandlerCalls.enter();
    assertEquals("completed", statusAt(clientOf(OLD_FAILURE, AWAY, PAID)));

    MeshClient client = clientOf(OLD_GONE, OLD_FAILURE, OLD_OPEN);
    ClientException failure = assertThrows(ClientException.class, () -> statusAt(client));
    assertEquals(ClientException.Reason.UNAVAILABLE, failure.reason());
    assertTrue(failure.isTemporary());
    assertTrue(failure.getMessage().contains("stale answer"), failure::getMessage);
  }

  @Test
  void letsAHandlersWaitGoOnButNotEnd() {
    HandlerCalls.enter();
    Duration wait = Duration.ofSeconds(1);
    assertEquals("queued", clientOf(OLD_OPEN, AWAY, AWAY).get(TASK, wait).path("status").asText());
    assertThrows(ClientException.class, () -> clientOf(OLD_FAILURE, AWAY, AWAY).get(TASK, wait));
  }
}
