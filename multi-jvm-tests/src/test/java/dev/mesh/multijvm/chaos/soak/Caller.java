package dev.mesh.multijvm.chaos.soak;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.testkit.TestClient.Reply;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;

/**
 * An HTTP client of the whole mesh. It changes its peer after a failed call, and sometimes at
 * random. Used by one thread.
 */
final class Caller {
  static final Duration TIMEOUT = Duration.ofSeconds(5);
  static final Duration PATIENCE = Duration.ofMinutes(4);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
  private static final int CALLS_PER_PEER = 30;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(TIMEOUT)
          .executor(Runnable::run)
          .build();

  private final SoakMesh mesh;
  private final Random random;
  private int peer;

  Caller(SoakMesh mesh, long seed) {
    this.mesh = mesh;
    this.random = new Random(seed);
    this.peer = random.nextInt(SoakMesh.PEERS);
  }

  /** Sends a request once. Returns empty if the answer is missing, stale or asks for a retry. */
  Optional<Reply> send(String method, String path, String json) throws InterruptedException {
    HttpRequest request =
        mesh.peer(peer)
            .process()
            .address()
            .request(path)
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    Optional<Reply> reply =
        exchange(request).filter(it -> !it.stale() && it.status() != 429 && it.status() < 500);
    if (reply.isEmpty() || random.nextInt(CALLS_PER_PEER) == 0) {
      peer = random.nextInt(SoakMesh.PEERS);
    }
    return reply;
  }

  /** Repeats a request until it has an answer, for some minutes at most. */
  Reply insist(String method, String path, String json) {
    return await("an answer to " + method + " " + path)
        .atMost(PATIENCE)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(RETRY_PAUSE)
        .until(() -> send(method, path, json), Optional::isPresent)
        .orElseThrow();
  }

  /** Repeats a request until it has an answer, which must be a success. */
  void require(String method, String path, String json) {
    Reply reply = insist(method, path, json);
    assertEquals(2, reply.status() / 100, () -> method + " " + path + ": " + reply);
  }

  private static Optional<Reply> exchange(HttpRequest request) throws InterruptedException {
    try {
      HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
      boolean isStale = response.headers().firstValue("Mesh-Stale").isPresent();
      return Optional.of(new Reply(response.statusCode(), isStale, JSON.readTree(response.body())));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
