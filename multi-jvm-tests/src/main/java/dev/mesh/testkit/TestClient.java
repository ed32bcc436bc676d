package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.GroupId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** An HTTP client for one peer. It uses the public interface, like a user's script. Thread-safe. */
public final class TestClient {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration CONNECT_TIMEOUT = TimeFactor.scale(Duration.ofSeconds(2));
  private static final Duration ANSWER_TIMEOUT = TimeFactor.scale(Duration.ofSeconds(60));
  private static final int PAGE = 500;
  private static final String DATA = "data: ";

  // Shared by all instances, because each HttpClient starts its own threads.
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(CONNECT_TIMEOUT)
          .build();

  private final PeerAddress peer;

  TestClient(PeerAddress peer) {
    this.peer = peer;
  }

  /**
   * The answer of a peer.
   *
   * @param stale whether the answer may be out of date, because the peer could not reach a majority
   */
  public record Reply(int status, boolean stale, JsonNode body) {}

  /** Returns a task as JSON, for {@link #submit}. */
  public static ObjectNode task(String id, String kind, String payload) {
    return JSON.createObjectNode().put("id", id).put("kind", kind).put("payload", payload);
  }

  /** Returns the health that the peer reports, or empty if it does not answer. */
  public Optional<String> health() {
    try {
      return Optional.of(get("/v1/health").body().path("status").asText());
    } catch (UncheckedIOException e) {
      return Optional.empty();
    }
  }

  /** Returns the id of the peer. */
  public String id() {
    return get("/v1/health").body().path("peer").asText();
  }

  /** Returns the id of the peer that leads a group, or empty if this peer knows no leader. */
  public Optional<String> leader(GroupId group) {
    try {
      for (JsonNode found : get("/v1/consensus").body()) {
        if (found.path("group").asText().equals(Long.toString(group.value()))
            && found.has("leader")) {
          return Optional.of(found.path("leader").asText());
        }
      }
      return Optional.empty();
    } catch (UncheckedIOException e) {
      return Optional.empty();
    }
  }

  /** Returns the leaders' ids by the number of their group. Groups without a leader are absent. */
  public Map<Integer, String> leaders() {
    Map<Integer, String> leaders = new TreeMap<>();
    for (JsonNode group : get("/v1/consensus").body()) {
      if (group.has("leader")) {
        leaders.put(group.path("group").asInt(), group.path("leader").asText());
      }
    }
    return leaders;
  }

  /**
   * Returns whether this peer reports that the mesh would keep working if one more peer stopped.
   */
  public boolean isSafeToStopOne() {
    return get("/v1/status").body().path("safeToStopOne").asBoolean();
  }

  /** Removes a peer from the mesh permanently. */
  public void leave(String id) {
    Reply reply =
        reply(
            send(
                peer.request("/v1/peers/" + id + "/leave")
                    .POST(HttpRequest.BodyPublishers.noBody())));
    if (reply.status() != 200) {
      throw new AssertionError("the peer may not leave: " + reply);
    }
  }

  /** Returns the status of all peers that this peer knows, by id. */
  public Map<String, String> peers() {
    Map<String, String> peers = new TreeMap<>();
    peerDetails().forEach((id, peer) -> peers.put(id, peer.path("status").asText()));
    return peers;
  }

  /** Returns all details of the peers that this peer knows, by id. */
  public Map<String, JsonNode> peerDetails() {
    Map<String, JsonNode> peers = new TreeMap<>();
    get("/v1/peers").body().forEach(peer -> peers.put(peer.path("id").asText(), peer));
    return peers;
  }

  /** Returns the recent events of the peer, oldest first. */
  public List<JsonNode> events() {
    return send(peer.request("/v1/events?follow=false").GET())
        .body()
        .lines()
        .filter(line -> line.startsWith(DATA))
        .map(line -> read(line.substring(DATA.length())))
        .toList();
  }

  /** Returns the ids of the voters of each group, by the number of the group. */
  public Map<Integer, Set<String>> voters() {
    Map<Integer, Set<String>> voters = new TreeMap<>();
    for (JsonNode group : get("/v1/consensus").body()) {
      Set<String> ids = new TreeSet<>();
      for (JsonNode member : group.path("members")) {
        if (member.path("voter").asBoolean()) {
          ids.add(member.path("id").asText());
        }
      }
      voters.put(group.path("group").asInt(), ids);
    }
    return voters;
  }

  /**
   * Submits tasks in one request, with one task per line.
   *
   * @return the peer's answers, one for each task, in the same order
   * @throws UncheckedIOException if the connection breaks before the last answer
   */
  public List<JsonNode> submit(List<ObjectNode> tasks) {
    String lines = tasks.stream().map(JsonNode::toString).collect(Collectors.joining("\n"));
    HttpResponse<String> response =
        send(
            peer.request("/v1/tasks")
                .header("Content-Type", "application/x-ndjson")
                .POST(HttpRequest.BodyPublishers.ofString(lines + "\n")));
    return response.body().lines().map(TestClient::read).toList();
  }

  /** Submits one task. */
  public Reply submit(ObjectNode task) {
    return post("/v1/tasks", task.toString());
  }

  /** Posts a JSON object. */
  public Reply post(String path, String json) {
    return reply(
        send(
            peer.request(path)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))));
  }

  /** Removes peers that are permanently lost, so that the mesh can continue without them. */
  public Reply forget(List<String> peers) {
    String path = "/v1/peers/" + String.join(",", peers) + "/forget";
    return reply(send(peer.request(path).POST(HttpRequest.BodyPublishers.noBody())));
  }

  /** Returns a task with its history. */
  public Reply task(String id) {
    return get("/v1/tasks/" + id);
  }

  /**
   * Waits until all tasks of a task group have ended, and returns how many tasks have each status.
   */
  public JsonNode awaitGroup(String name) {
    JsonNode group;
    do {
      group = awaitAnswer("/v1/groups/" + name + "?wait=20s");
    } while (group.path("open").asInt() > 0);
    return group;
  }

  /**
   * Returns a task with its history. Retries until the request succeeds, because the task ledger
   * may be electing a leader.
   */
  public JsonNode awaitTask(String id) {
    return awaitAnswer("/v1/tasks/" + id);
  }

  /** Returns all tasks that the mesh keeps, by id, without their histories. */
  public Map<String, JsonNode> tasks() {
    Map<String, JsonNode> all = new TreeMap<>();
    JsonNode page;
    String after = "";
    do {
      page = awaitAnswer("/v1/tasks?limit=" + PAGE + after);
      for (JsonNode task : page) {
        all.put(task.path("id").asText(), task);
        after = "&after=" + task.path("id").asText();
      }
    } while (page.size() == PAGE);
    return all;
  }

  /** Returns the ids of the tasks that a peer runs. */
  public Set<String> runningAt(String peer) {
    return tasks().values().stream()
        .filter(task -> task.path("status").asText().equals("running"))
        .filter(task -> task.path("peer").asText().equals(peer))
        .map(task -> task.path("id").asText())
        .collect(Collectors.toSet());
  }

  /** Returns the ids of the tasks with one of these statuses. */
  public Set<String> idsOf(String... statuses) {
    Set<String> wanted = Set.of(statuses);
    return tasks().values().stream()
        .filter(task -> wanted.contains(task.path("status").asText()))
        .map(task -> task.path("id").asText())
        .collect(Collectors.toSet());
  }

  /** Repeats a request until it succeeds, because a group may be electing a leader. */
  private JsonNode awaitAnswer(String path) {
    return await("success of GET " + path)
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> get(path), reply -> reply.status() == 200)
        .body();
  }

  /** Sends a GET request, and parses the answer as JSON. */
  public Reply get(String path) {
    return reply(send(peer.request(path).GET()));
  }

  private static Reply reply(HttpResponse<String> response) {
    return new Reply(
        response.statusCode(),
        response.headers().firstValue("Mesh-Stale").isPresent(),
        read(response.body()));
  }

  private static JsonNode read(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException("not JSON: " + json, e);
    }
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) {
    try {
      return HTTP.send(
          request.timeout(ANSWER_TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
