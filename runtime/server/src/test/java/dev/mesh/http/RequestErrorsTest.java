package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.operator.Health;
import dev.mesh.metrics.Report;
import dev.mesh.protocols.PeerId;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Tasks;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Lets the peer behind a server throw errors. Each error must end its request and nothing else. */
class RequestErrorsTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final AtomicReference<Error> ERROR = new AtomicReference<>();

  private static FakePeer peer;
  private static HttpServer server;
  private static volatile String failingMethod = "";

  @BeforeAll
  static void start() {
    peer = FakePeer.start();
    server = HttpServer.start(new FailingPeer(), FakePeer.settings(0));
  }

  @AfterAll
  static void stop() {
    server.stop().toCompletableFuture().join();
    peer.close();
  }

  @AfterEach
  void stillAnswers() throws Exception {
    failingMethod = "";
    assertEquals(200, send("GET", "/v1/health", "application/json", "").statusCode());
  }

  static Stream<Error> errors() {
    return Stream.of(new StackOverflowError(), new NoClassDefFoundError("A"), new AssertionError());
  }

  @ParameterizedTest
  @MethodSource("errors")
  void endsARequestWithStatus500(Error thrown) throws Exception {
    ERROR.set(thrown);
    assertInternal("health", "GET", "/v1/health", "application/json", "");
    assertInternal("isReady", "GET", "/v1/ready", "application/json", "");
    assertInternal("report", "GET", "/v1/report", "application/json", "");
    String task = "{\"kind\":\"echo\"}";
    assertInternal("enqueue", "POST", "/v1/tasks", "application/json", task); // in a later stage
    failingMethod = "enqueueAll";
    String line = send("POST", "/v1/tasks", "application/x-ndjson", task).body();
    assertEquals("internal", RouteTest.parse(line).path("error").asText());
  }

  @ParameterizedTest
  @MethodSource("errors")
  void endsAToolCallWithAnErrorResult(Error thrown) throws Exception {
    ERROR.set(thrown);
    String call =
        """
        {"jsonrpc":"2.0","id":1,"method":"tools/call",
         "params":{"name":"task_status","arguments":{"id":"a"}}}\
        """;
    failingMethod = "tasks";
    String answer = send("POST", "/mcp", "application/json", call).body();
    assertTrue(RouteTest.parse(answer).at("/result/isError").asBoolean(), answer);
    assertTrue(answer.contains("internal"), answer);
  }

  private static void assertInternal(
      String failing, String method, String path, String type, String body) throws Exception {
    failingMethod = failing;
    HttpResponse<String> response = send(method, path, type, body);
    assertEquals(500, response.statusCode(), path + ": " + response.body());
    assertEquals("internal", RouteTest.json(response).path("error").asText());
  }

  private static HttpResponse<String> send(String method, String path, String type, String body)
      throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(server.url() + path))
            .timeout(Duration.ofSeconds(60))
            .header("Content-Type", type)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** A peer whose {@link #failingMethod} throws. */
  private static final class FailingPeer extends ServedPeer {
    FailingPeer() {
      super(null, new PeerId("failing"), peer.events(), null);
    }

    @Override
    public Health health() {
      return unlessFailing("health", peer.health());
    }

    @Override
    public boolean isReady() {
      return unlessFailing("isReady", true);
    }

    @Override
    public CompletionStage<Report> report(Duration timeframe) {
      return unlessFailing("report", peer).report(timeframe);
    }

    @Override
    public Tasks tasks() {
      return unlessFailing("tasks", failing(Tasks.class, peer.fakeTasks()));
    }

    private static <T> T unlessFailing(String method, T answer) {
      if (method.equals(failingMethod)) {
        throw ERROR.get();
      }
      return answer;
    }
  }

  /** Returns {@code target}, except that it throws in {@link #failingMethod}. */
  private static <T> T failing(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (method.getName().equals(failingMethod)) {
                throw ERROR.get();
              }
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
