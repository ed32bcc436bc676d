package dev.mesh.multijvm.samples.writer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** The client of one peer and its {@link SampleApplication}. Thread-safe. */
public record SampleClient(int httpPort, int applicationPort, Map<String, String> headers) {
  static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** An answer. A body that is not JSON becomes a JSON string. */
  public record Answer(int status, JsonNode body) {
    boolean isSuccess() {
      return status / 100 == 2 && !body.at("/result/isError").asBoolean();
    }
  }

  /** Returns a client that sends one more header. */
  public SampleClient with(String header, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(header, value);
    return new SampleClient(httpPort, applicationPort, all);
  }

  /** Sends a request once. A broken connection is an answer with status 0. */
  public CompletableFuture<Answer> send(Request request) {
    int port = request.isForApplication() ? applicationPort : httpPort;
    HttpRequest.Builder http =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + request.path()))
            .header("Content-Type", "application/json")
            .method(request.method(), HttpRequest.BodyPublishers.ofString(request.body()))
            .timeout(TIMEOUT);
    headers.forEach(http::header);
    return HTTP.sendAsync(http.build(), HttpResponse.BodyHandlers.ofString())
        .thenApply(response -> new Answer(response.statusCode(), parse(response.body())))
        .exceptionally(failure -> new Answer(0, TextNode.valueOf(failure.toString())));
  }

  /**
   * Sends a request, and returns the body of its successful answer. Repeats the request while the
   * peer is away or answers 503.
   */
  public JsonNode call(Request request) {
    Answer answer = await(request, it -> it.status() != 0 && it.status() != 503);
    if (!answer.isSuccess()) {
      throw new AssertionError("%s was answered with %s".formatted(request, answer));
    }
    return answer.body();
  }

  /** Repeats a request until its answer is as wanted, for up to 90 seconds. */
  public Answer await(Request request, Predicate<Answer> isWanted) {
    Instant end = Instant.now().plus(TIMEOUT);
    Answer answer = send(request).join();
    while (!isWanted.test(answer)) {
      if (Instant.now().isAfter(end)) {
        throw new AssertionError("%s is still answered with %s".formatted(request, answer));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      answer = send(request).join();
    }
    return answer;
  }

  /** Waits until a task has a status, and returns the task. */
  public JsonNode awaitTask(String id, String status) {
    return await(
            Request.get("/v1/tasks/" + id), it -> it.body().path("status").asText().equals(status))
        .body();
  }

  /** Waits until the peer takes writes, and its application answers. */
  public void awaitReady() {
    await(Request.get("/v1/ready"), Answer::isSuccess);
    call(Request.get("/notebook/raft"));
  }

  private static JsonNode parse(String body) {
    try {
      return JSON.readTree(body);
    } catch (IOException e) {
      return TextNode.valueOf(body);
    }
  }
}
