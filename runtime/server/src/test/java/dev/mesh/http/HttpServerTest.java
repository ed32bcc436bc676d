package dev.mesh.http;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.ConfigFactory;
import dev.mesh.events.PeerMode;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what all routes share: access, errors, and how the server starts and stops. */
class HttpServerTest extends RouteTest {
  @Test
  void reportsThePeersHealth() throws Exception {
    JsonNode ok = json(send("GET", "/v1/health", ""));
    assertEquals("ok", ok.path("status").asText());
    assertEquals("fake", ok.path("peer").asText());
    assertEquals("fake", ok.path("leader").asText());
    peer.become(PeerMode.READ_ONLY);
    assertEquals("read-only", json(send("GET", "/v1/health", "")).path("status").asText());
  }

  @Test
  void isReadyOnlyWhileItTakesWrites() throws Exception {
    for (PeerMode mode : PeerMode.values()) {
      peer.become(mode);
      assertEquals(mode == PeerMode.NORMAL ? 200 : 503, get("/v1/ready").statusCode());
      assertEquals(200, get("/v1/health").statusCode());
    }
  }

  @Test
  void answersARunningRequestWhenTheServerStops() throws Exception {
    FakePeer stopping = FakePeer.start();
    CountDownLatch begun = stopping.blockDiagnoses();
    HttpRequest request = HttpRequest.newBuilder(URI.create(stopping.url() + "/v1/status")).build();
    CompletableFuture<HttpResponse<String>> answer =
        http.sendAsync(request, BodyHandlers.ofString());
    begun.await();
    stopping.close();
    HttpResponse<String> response = answer.get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertEquals(503, response.statusCode());
    assertFalse(json(response).path("outcomeKnown").asBoolean(true), response.body());
  }

  @Test
  void answersWhileEveryAllowedWatchHoldsAConnection() throws Exception {
    int watches = ConfigFactory.defaultReference().getInt("mesh.memory.max-watches");
    List<Socket> connections = new ArrayList<>();
    try {
      while (connections.size() < watches) {
        connections.add(new Socket(InetAddress.getLoopbackAddress(), peer.port()));
      }
      assertEquals(200, send("GET", "/v1/health", "").statusCode());
    } finally {
      for (Socket connection : connections) {
        connection.close();
      }
    }
  }

  @Test
  void namesAPortThatIsInUse() {
    UncheckedIOException failure =
        assertThrows(
            UncheckedIOException.class,
            () -> HttpServer.start(peer, FakePeer.settings(peer.port())));
    assertTrue(failure.getMessage().contains("127.0.0.1:" + peer.port()));
  }

  @Test
  void hasValidDefaultSettings() {
    HttpSettings settings = HttpSettings.of(ConfigFactory.defaultReference());
    assertEquals("127.0.0.1", settings.host());
    assertEquals(2 << 20, settings.maxBody());
  }

  @ParameterizedTest
  @CsvSource({
    "GET,    /v1/tasks/none,            404, not-found",
    "GET,    /v1/nothing,               404, not-found",
    "GET,    /v1/memory/a/b,            404, not-found",
    "DELETE, /v1/tasks/none,            404, not-found",
    "PUT,    /v1/tasks,                 405, method-not-allowed",
    "GET,    /v1/tasks/a?wait=soon,     400, invalid",
    "GET,    /v1/tasks/a?wait=PT-1S,    400, invalid",
    "GET,    /v1/tasks/a%20b,           400, invalid",
    "GET,    /v1/tasks?limit=0,         400, invalid",
    "GET,    /v1/tasks?limit=many,      400, invalid",
    "GET,    /v1/tasks?status=lost,     400, invalid",
  })
  void answersInvalidRequestsWithAnError(String method, String path, int status, String code)
      throws Exception {
    HttpResponse<String> response = send(method, path, "");
    assertEquals(status, response.statusCode(), response.body());
    assertEquals(code, json(response).path("error").asText());
    assertFalse(json(response).path("message").asText().isEmpty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "GET    | /v1/tasks/a?wiat=10s        | 'wiat'; did you mean 'wait'?",
        "GET    | /v1/tasks?statsu=queued     | 'statsu'; did you mean 'status'?",
        "GET    | /v1/tasks?ids=a&limit=1     | 'limit'; there are ids, wait",
        "GET    | /v1/events?follow=false&aftr=1 | 'aftr'; did you mean 'after'?",
        "GET    | /v1/memory/ns?perfix=a      | 'perfix'; did you mean 'prefix'?",
        "GET    | /v1/memory/ns/k?consistancy=stale | 'consistancy'; did you mean 'consistency'?",
        "PUT    | /v1/memory/ns/k?tll=1m      | 'tll'; did you mean 'ttl'?",
        "DELETE | /v1/memory/ns/k?version=1   | 'version'; leave it out",
      })
  void refusesUnknownQueryParameters(String method, String path, String message) throws Exception {
    HttpResponse<String> response = send(method, path, "");
    assertEquals(400, response.statusCode(), response.body());
    assertTrue(
        json(response).path("message").asText().endsWith("no query parameter " + message),
        response.body());
  }

  @ParameterizedTest
  @CsvSource({
    "OWN, 200",
    "http://127.0.0.1:3000, 403",
    "https://attacker.example, 403",
    "http://127.0.0.1.attacker.example, 403",
    "null, 403"
  })
  void refusesForeignWebPages(String page, int status) throws Exception {
    String origin = page.replace("OWN", peer.url());
    assertEquals(
        status,
        http.send(request("/v1/health").header("Origin", origin).build(), BodyHandlers.ofString())
            .statusCode());
    assertEquals(
        status == 403 ? 403 : 405,
        http.send(request("/mcp").header("Origin", origin).build(), BodyHandlers.ofString())
            .statusCode());
  }

  @Test
  void timesRequestsAndDropsMetricsThatAreNoLongerKnown() throws Exception {
    assertTrue(get("/metrics").body().contains("mesh_latency_seconds"));
    get("/v1/tasks/some-id");
    peer.become(PeerMode.STARTING);

    String text = get("/metrics").body();
    assertFalse(text.contains("mesh_latency_seconds"), text);
    assertTrue(
        text.contains(
            "mesh_http_requests_seconds_count{method=\"GET\",route=\"/v1/tasks\",status=\"404\"} 1"),
        text);
  }
}
