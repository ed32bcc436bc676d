package dev.mesh.http.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.RawClient;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Response;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the protocol and its bounds with a handler that echoes bodies. */
class ListenerTest {
  private static final int MAX_BODY = 100_000;
  private static final Duration LONG = Duration.ofMinutes(2);

  /** The memory has room for one body of the maximum size. */
  private Limits limits = new Limits(8, 5 * MAX_BODY, MAX_BODY, LONG, LONG);

  private final BlockingQueue<Exchange> held = new LinkedBlockingQueue<>();
  private final List<RawClient> clients = new ArrayList<>();
  private Listener listener;

  private RawClient connect() throws IOException {
    if (listener == null) {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      listener =
          new Listener(
              address,
              Optional.empty(),
              limits,
              this::answer,
              it -> it.target().equals("/probe"),
              it -> false);
    }
    clients.add(new RawClient(listener.address().getPort()));
    return clients.get(clients.size() - 1);
  }

  private CompletionStage<Response> answer(Exchange exchange) {
    return switch (exchange.target()) {
      case "/refuse" -> throw Problem.forbidden("no");
      case "/hold" ->
          exchange
              .readBody()
              .thenRun(() -> held.add(exchange))
              .thenCompose(it -> new CompletableFuture<>());
      case "/stream" ->
          CompletableFuture.completedStage(
              Response.stream(
                  "text/plain",
                  out -> {
                    out.keepAliveWith(".".getBytes(UTF_8));
                    out.write("first".getBytes(UTF_8));
                    held.add(exchange);
                  }));
      case "/large" -> CompletableFuture.completedStage(text(new byte[2 * MAX_BODY]));
      default -> exchange.readBody().thenApplyAsync(ListenerTest::text);
    };
  }

  private static Response text(byte[] body) {
    return Response.of(200, "text/plain", Bytes.wrap(body));
  }

  @AfterEach
  void stop() throws IOException {
    for (RawClient client : clients) {
      client.close();
    }
    listener.stop(Problem.outcomeUnknown("stopped")).toCompletableFuture().join();
  }

  @Test
  void answersPipelinedRequestsInOrder() throws Exception {
    RawClient client = connect();
    StringBuilder all = new StringBuilder();
    for (int i = 100; i < 600; i++) {
      String path = i % 3 == 0 ? "/refuse" : "/";
      all.append("POST %s HTTP/1.1\r\nContent-Length: 3\r\n\r\n%d".formatted(path, i));
    }
    client.write(all.toString()).closeOutput();
    for (int i = 100; i < 600; i++) {
      RawClient.Answer answer = client.read();
      assertEquals(i % 3 == 0 ? "403" : "" + i, i % 3 == 0 ? "" + answer.status() : answer.body());
    }
    assertEquals("", client.readRest());
  }

  @Test
  void readsAChunkedBody() throws Exception {
    String large = "x".repeat(90_000);
    RawClient client = connect().head("POST /", "Transfer-Encoding: chunked");
    assertEquals("a" + large, client.chunk("a").chunk(large).chunk("").read().body());
    client.head("POST /", "Transfer-Encoding: chunked").chunk(large).chunk(large);
    assertEquals("413 too-large", client.read().error());
  }

  @Test
  void letsAClientFinishABodyThatIsTooLarge() throws Exception {
    RawClient.Answer answer = connect().post("/", "x".repeat(30_000_000)).read();
    assertEquals("413 too-large", answer.error());
    assertEquals("close", answer.headers().get("Connection"));
  }

  @Test
  void asksForABodyOnlyIfItIsWanted() throws Exception {
    RawClient client = connect().head("POST /", "Expect: 100-continue", "Content-Length: 2");
    assertEquals(100, client.readHead().status());
    assertEquals("ab", client.write("ab").read().body());
    client.head("POST /refuse", "Expect: 100-continue", "Content-Length: 2");
    assertEquals("403 forbidden", client.read().error());
    assertEquals("", client.readRest());
  }

  @Test
  void refusesALongHeadWithJson() throws Exception {
    assertEquals(200, connect().head("GET /" + "a".repeat(61_000)).read().status());
    assertEquals("414 too-large", connect().head("GET /" + "a".repeat(3_000_000)).read().error());
    assertEquals(
        "431 too-large", connect().head("GET /", "A: " + "a".repeat(40_000)).read().error());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HELLO\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        "POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: identity\r\n\r\nGET / HTTP/1.1\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"
      })
  void refusesARequestWhoseEndIsUnclear(String request) throws Exception {
    RawClient client = connect().write(request);
    assertEquals("400 invalid", client.read().error());
    assertEquals("", client.readRest());
  }

  @Test
  void answersHeadWithoutABody() throws Exception {
    RawClient client = connect().head("HEAD /large").head("HEAD /stream").post("/", "next");
    assertEquals("200000", client.readHead().headers().get("Content-Length"));
    assertEquals(200, client.readHead().status());
    assertEquals("next", client.read().body());
  }

  @Test
  void streamsToAnOldClientWithoutChunks() throws Exception {
    RawClient client = connect().write("GET /stream HTTP/1.0\r\n\r\n");
    assertEquals(200, client.readHead().status());
    held.take().fail(Problem.invalid("over"));
    assertEquals("first{\"error\":\"invalid\",\"message\":\"over\"}", client.readRest());
  }

  @Test
  void letsALargeBodyWaitForMemory() throws Exception {
    String large = "x".repeat(MAX_BODY);
    connect().post("/hold", large);
    Exchange first = held.take();
    RawClient second = connect().post("/", large);
    assertEquals("small", connect().post("/", "small").read().body());
    assertEquals("429 too-much", connect().head("GET /large").read().error());
    first.fail(Problem.invalid("over"));
    assertEquals(large, second.read().body());
    await().until(() -> clients.get(0).read().status() == 400);
  }

  @Test
  void refusesConnectionsAndStreamsBeyondTheirLimits() throws Exception {
    for (int i = 0; i < limits.streams(); i++) {
      assertEquals(200, connect().head("GET /stream").readHead().status());
    }
    RawClient last = connect();
    assertEquals(200, last.head("GET /").read().status());
    RawClient.Answer surplus = connect().head("GET /").read();
    assertTrue(surplus.body().contains("8 connections"), surplus.body());
    assertEquals("1", surplus.headers().get("Retry-After"));
    assertEquals(200, connect().head("GET /probe").read().status());
    assertTrue(last.head("GET /stream").read().body().contains("7 streams"));

    clients.get(0).close();
    await().until(() -> statusOfNewStream() == 200);
  }

  private int statusOfNewStream() throws IOException {
    try (RawClient client = connect()) {
      return client.head("GET /stream").readHead().status();
    }
  }

  @Test
  void tellsTheHandlerThatItsClientHasGone() throws Exception {
    RawClient client = connect().head("GET /hold");
    Exchange exchange = held.take();
    client.close();
    await().until(() -> exchange.abandoned().toCompletableFuture().isDone());
  }

  @Test
  void endsEveryWait() throws Exception {
    limits = new Limits(8, 5 * MAX_BODY, MAX_BODY, Duration.ofMillis(1), Duration.ofSeconds(1));
    RawClient stalled = connect().head("POST /", "Content-Length: 2").write("a");
    RawClient unanswered = connect().head("GET /hold");
    RawClient silent = connect().write("GET / HT");
    assertEquals("408 timeout", stalled.read().error());
    assertEquals("503 unavailable", unanswered.read().error());
    assertEquals("", silent.readRest());
  }
}
