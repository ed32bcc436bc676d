package dev.mesh.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.client.ClientException.Reason;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** An answer arrives whole and unchanged, or the call ends. */
@Timeout(60)
class WholeAnswerTest {
  private static final Duration BRIEF = Duration.ofMillis(200);
  private static final Duration PATIENT = Duration.ofSeconds(30);

  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void aWriteWhoseAnswerStallsHasAnUnknownOutcome() {
    MeshClient client = client(BRIEF, stallAfter(200, "{\"version\":"));
    ClientException failure =
        failureOnceConnected(() -> client.write("PUT", "/", Map.of(), new byte[1]));
    assertEquals(Reason.TIMED_OUT, failure.reason());
    assertFalse(failure.outcomeKnown());
  }

  @Test
  void aReadWhoseAnswerStallsTimesOut() {
    MeshClient client = client(BRIEF, stallAfter(200, "["));
    assertEquals(Reason.TIMED_OUT, failureOnceConnected(() -> client.get("/")).reason());
  }

  @Test
  void aRefusalOfAStreamThatStallsTimesOut() {
    EventStream stream =
        new EventStream(client(BRIEF, stallAfter(400, "{")), "/", (event, data) -> {});
    assertEquals(Reason.TIMED_OUT, failureOnceConnected(stream::read).reason());
  }

  @Test
  void aSilentStreamResumesAtTheNextPeerAfterItsLastWholeEvent() throws IOException {
    HttpHandler silent = stallAfter(200, "event: put\nid: 1\ndata: {}\n\nevent: put\nid: 2\n");
    HttpHandler next =
        exchange -> {
          String after = exchange.getRequestHeaders().getFirst("Last-Event-ID");
          send(exchange, 200, "event: put\ndata: {\"after\":" + after + "}\n\n");
          exchange.close();
        };
    List<String> seen = new ArrayList<>();
    EventStream stream =
        new EventStream(
            client(Duration.ofSeconds(3), silent, next),
            "/",
            (event, data) -> seen.add(data.toString()));
    assertThrows(IOException.class, stream::read);
    stream.read();
    assertEquals(List.of("{}", "{\"after\":1}"), seen);
  }

  @Test
  void aStreamOfAPeerThatEndsCountsAsBroken() {
    String ended = "event: error\ndata: {\"error\":\"unavailable\",\"message\":\"ended\"}\n\n";
    EventStream stream =
        new EventStream(client(PATIENT, stallAfter(200, ended)), "/", (event, data) -> {});
    List<String> notes = new ArrayList<>();
    assertThrows(ClientException.class, () -> stream.follow(notes::add));
    assertEquals(3, notes.size());
  }

  @Test
  void givesUpOnStreamsThatNeverSendALine() {
    EventStream stream =
        new EventStream(client(BRIEF, stallAfter(200, "")), "/", (event, data) -> {});
    assertThrows(ClientException.class, () -> stream.follow(note -> {}));
  }

  @Test
  void jsonTravelsUnchangedInBothDirections() throws IOException {
    MeshClient client =
        client(
            PATIENT,
            exchange -> {
              send(exchange, 200, new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.close();
            });
    JsonNode sent = MeshClient.MAPPER.readTree("[99999999999999.99,1e400,-0.0,\"😀\\ud800\"]");
    assertEquals(sent, client.post("/", sent));
    assertEquals(sent, client.post("/", () -> sent, Duration.ZERO));
    assertEquals(List.of(sent), client.postLines("/", List.of(sent)));
  }

  @Test
  void refusesAKeyWithALoneSurrogate() {
    RemoteMesh mesh = new RemoteMesh(client(PATIENT, HttpExchange::close));
    assertEquals(
        Reason.INVALID,
        assertThrows(ClientException.class, () -> mesh.get("default", "a\ud800")).reason());
  }

  /** Repeats a call whose brief time-out has passed before it was connected. */
  private static ClientException failureOnceConnected(Executable call) {
    return Stream.generate(() -> assertThrows(ClientException.class, call))
        .limit(100)
        .filter(failure -> failure.reason() != Reason.UNAVAILABLE)
        .findFirst()
        .orElseThrow();
  }

  /** Returns a peer that begins its answer, and leaves the connection open. */
  private static HttpHandler stallAfter(int status, String beginning) {
    return exchange -> send(exchange, status, beginning);
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(text.getBytes(UTF_8));
    exchange.getResponseBody().flush();
  }

  private MeshClient client(Duration answerTimeout, HttpHandler... peers) {
    List<URI> urls = Stream.of(peers).map(this::serve).toList();
    return new MeshClient(urls, Credentials.NONE, Duration.ZERO, answerTimeout);
  }

  private URI serve(HttpHandler peer) {
    try {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      servers.add(server);
      server.createContext("/", peer);
      server.start();
      return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
