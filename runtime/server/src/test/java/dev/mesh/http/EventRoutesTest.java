package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.events.MeshEvent;
import dev.mesh.events.PbftEvent;
import dev.mesh.events.PeerMode;
import dev.mesh.http.json.EventJson;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EventRoutesTest extends RouteTest {
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");

  @Test
  void sendsKeptEventsInTheirOrder() throws Exception {
    record(new MeshEvent.PeerSuspected(A, B, Optional.of(Duration.ofMillis(2500))));
    record(new MeshEvent.PeerFailed(A, B, Set.of(B, SELF)));
    String text = get("/v1/events?follow=false").body();
    List<String> names = text.lines().filter(line -> line.startsWith("event: ")).toList();
    assertEquals(List.of("event: peer-suspected", "event: peer-failed"), names);
    JsonNode failed = data(text).get(1);
    assertEquals("a", failed.path("peer").asText());
    assertEquals("[\"b\",\"self\"]", failed.path("confirmedBy").toString());
    assertEquals("PT2.5S", data(text).get(0).path("silent").asText());
    assertEquals("b suspects a, silent here for 2500 ms", data(text).get(0).path("text").asText());
  }

  @Test
  void continuesAfterTheLastEventAndCountsMissedOnes() throws Exception {
    record(new MeshEvent.PeerAlive(A));
    long first = peer.events().latestId();
    record(new MeshEvent.ModeChanged(PeerMode.READ_ONLY, "why"));
    String more = get("/v1/events?follow=false&after=" + first).body();
    assertEquals(1, data(more).size());
    assertEquals("read-only", data(more).get(0).path("mode").asText());
    for (int i = 0; i < 4; i++) { // one more than are kept
      record(new MeshEvent.LeaderChanged(GroupId.META, i, B));
    }
    List<JsonNode> rest = data(get("/v1/events?follow=false&after=" + first).body());
    assertEquals(2, rest.get(0).path("missed").asInt());
    assertEquals(4, rest.size());
  }

  @Test
  void sendsEventsOfPbftInOrderAndKeepsThemFromReadersOfMeshEvents() throws Exception {
    peer.events().recordPbft(SELF, new PbftEvent.ViewChanged("books", 0, 1, B));
    record(new MeshEvent.PeerAlive(A));
    peer.events().recordPbft(SELF, new PbftEvent.ReplicasChanged(1, List.of(B), List.of(A)));
    List<JsonNode> all = data(get("/v1/events?follow=false").body());
    assertEquals(
        List.of("view-changed", "peer-alive", "replicas-changed"),
        all.stream().map(it -> it.path("event").asText()).toList());
    long alive = all.get(1).path("id").asLong();
    assertEquals(all.subList(2, 3), data(get("/v1/events?follow=false&after=" + alive).body()));

    assertEquals(alive, peer.events().latestId());
    assertEquals(0, peer.events().recent().missed());
    assertEquals(
        List.of(alive), peer.events().recent().events().stream().map(MeshEvent::id).toList());
  }

  @Test
  void sendsNewEventsAsTheyHappen() throws Exception {
    HttpResponse<InputStream> response =
        http.send(request("/v1/events").build(), HttpResponse.BodyHandlers.ofInputStream());
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
      record(new MeshEvent.PeerRegistered(A));
      assertEquals("event: peer-registered", next(lines));
      record(new MeshEvent.PeerLeft(A));
      assertEquals("event: peer-left", next(lines));
      peer.events().recordPbft(SELF, new PbftEvent.ViewChanged("books", 0, 1, B));
      assertEquals("event: view-changed", next(lines));
    }
  }

  private static String next(BufferedReader lines) throws IOException {
    String line = lines.readLine();
    while (!line.startsWith("event: ")) {
      line = lines.readLine();
    }
    return line;
  }

  @Test
  void refusesInvalidParameters() throws Exception {
    assertEquals(400, get("/v1/events?after=soon").statusCode());
    assertEquals(400, get("/v1/events?follow=perhaps").statusCode());
  }

  @Test
  void writesMetricsAsJsonAndForPrometheus() throws Exception {
    assertEquals("{\"network\":{\"latencyMs\":2.0}}", get("/v1/metrics").body());
    String text = get("/metrics").body().replaceAll("(?m)^(?!.*mesh_latency).*\n", "");
    assertEquals(
        """
        # HELP mesh_latency_seconds Mean round-trip time of heartbeats.
        # TYPE mesh_latency_seconds gauge
        mesh_latency_seconds 0.002
        """,
        text);
  }

  @Test
  void writesEveryKindOfEventAsJson() {
    List<MeshEvent.What> all =
        List.of(
            new MeshEvent.PeerAlive(A),
            new MeshEvent.PeerSuspected(A, B, Optional.empty()),
            new MeshEvent.PeerFailed(A, B, Set.of()),
            new MeshEvent.SuspicionRefuted(A),
            new MeshEvent.FailureRefuted(A),
            new MeshEvent.PeerRegistered(A),
            new MeshEvent.PeerLeft(A),
            new MeshEvent.PeersRemoved(Set.of(A)),
            new MeshEvent.PeerRefused("why"),
            new MeshEvent.ModeChanged(PeerMode.NORMAL, ""),
            new MeshEvent.LeaderChanged(GroupId.META, 1, A),
            new MeshEvent.SystemReplaced("why"));
    assertEquals(MeshEvent.What.class.getPermittedSubclasses().length, all.size());
    for (MeshEvent.What what : all) {
      JsonNode json = EventJson.write(new MeshEvent(1, Instant.EPOCH, SELF, what));
      assertTrue(json.size() > 5, json.toString());
    }
  }

  private void record(MeshEvent.What what) {
    peer.events().record(SELF, what);
  }

  private static List<JsonNode> data(String events) {
    return events
        .lines()
        .filter(line -> line.startsWith("data: "))
        .map(line -> RouteTest.parse(line.substring("data: ".length())))
        .toList();
  }
}
