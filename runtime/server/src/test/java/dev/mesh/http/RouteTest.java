package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Starts a {@link FakePeer} for each test, and sends requests to it. */
abstract class RouteTest {
  final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  FakePeer peer;

  @BeforeEach
  void startPeer() {
    peer = FakePeer.start();
  }

  @AfterEach
  void stopPeer() {
    peer.close();
  }

  final HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(peer.url() + path)).timeout(Duration.ofSeconds(90));
  }

  final HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return http.send(request(path).build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a body of JSON. */
  final HttpResponse<String> send(String method, String path, String body)
      throws IOException, InterruptedException {
    return http.send(
        request(path)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body, StandardCharsets.UTF_8))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  static JsonNode json(HttpResponse<String> response) {
    return parse(response.body());
  }

  static JsonNode parse(String text) {
    try {
      return Json.readTree(text.getBytes(StandardCharsets.UTF_8));
    } catch (Problem e) {
      throw new AssertionError("not JSON: " + text, e);
    }
  }
}
