package dev.mesh.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mesh.protocols.MeshException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MeshClientTest {
  private final AtomicInteger requests = new AtomicInteger();
  private HttpServer server;
  private volatile String firstAnswer;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          boolean first = requests.incrementAndGet() == 1;
          exchange.getRequestBody().readAllBytes();
          byte[] body = (first ? firstAnswer : "{}").getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(first ? 503 : 200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private MeshClient client(Duration retryTimeout) {
    URI peer = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    return new MeshClient(List.of(peer), Credentials.NONE, retryTimeout);
  }

  private void write() {
    client(Duration.ofSeconds(10)).write("PUT", "/v1/memory/default/key", Map.of(), new byte[1]);
  }

  @Test
  void repeatsAWriteThatHadNoEffect() {
    firstAnswer = "{\"error\":\"read-only\",\"message\":\"\",\"outcomeKnown\":true}";
    write();
    assertEquals(2, requests.get());
  }

  @Test
  void doesNotRepeatAWriteThatAStoppingServerInterrupted() {
    firstAnswer = "The server is shutting down.";
    assertFalse(assertThrows(ClientException.class, this::write).outcomeKnown());
    assertEquals(1, requests.get());
  }

  @ParameterizedTest
  @CsvSource({"true, POST, true", "false, POST, false", "false, GET, true"})
  void saysWhetherAFailedRequestMayHaveTakenEffect(
      boolean peerKnows, String method, boolean known) {
    firstAnswer = "{\"error\":\"unavailable\",\"outcomeKnown\":%b}".formatted(peerKnows);
    MeshClient client = client(Duration.ZERO);
    Executable request =
        method.equals("GET") ? () -> client.get("/") : () -> client.post("/", new byte[1]);
    MeshException failure = assertThrows(MeshException.class, request);
    assertEquals(known, failure.outcomeKnown());
    assertTrue(failure.isTemporary());
  }

  @Test
  void aWriteThatReachedNoPeerHadNoEffect() {
    MeshClient client = client(Duration.ZERO);
    server.stop(0);
    MeshException failure = assertThrows(MeshException.class, () -> client.post("/", new byte[1]));
    assertTrue(failure.outcomeKnown());
    assertTrue(failure.isTemporary());
  }
}
