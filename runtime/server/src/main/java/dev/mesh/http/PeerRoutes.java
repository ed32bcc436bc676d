package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.PeerJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/**
 * The routes below {@code /v1/peers}: the list of peers, and {@code /{id}/drain}, {@code /leave}
 * and {@code /forget}, by which an operator changes a peer's membership state.
 */
final class PeerRoutes {

  private final MeshApi mesh;

  PeerRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/peers", Route.atOnce(call -> list())),
        Route.post("/v1/peers/{id}/drain", call -> drain(call, !hasUndo(call))).needing(Role.ADMIN),
        Route.delete("/v1/peers/{id}/drain", call -> drain(call, false)).needing(Role.ADMIN),
        Route.post(
                "/v1/peers/{id}/leave",
                call -> registry().leave(call.path("id")).thenApply(PeerRoutes::write))
            .needing(Role.ADMIN),
        Route.post("/v1/peers/{id}/forget", call -> forget(call.path("id"))).needing(Role.ADMIN));
  }

  private Response list() {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    mesh.peers().forEach(peer -> json.add(PeerJson.write(peer)));
    boolean stale = mesh.health().mode() == PeerMode.READ_ONLY;
    return JsonResponses.markStale(stale, JsonResponses.ok(json));
  }

  private CompletionStage<Response> drain(Call call, boolean isDraining) {
    return registry().drain(call.path("id"), isDraining).thenApply(PeerRoutes::write);
  }

  /** Returns whether the body is {@code {"undo":true}}, which ends the draining. */
  private static boolean hasUndo(Call call) {
    if (call.body().length == 0) {
      return false;
    }
    JsonNode json = call.json();
    Json.refuseUnknownFields("a drain", json, Set.of("undo"));
    if (!json.isObject() || (!json.isEmpty() && !json.path("undo").isBoolean())) {
      throw Problem.invalid("the body must be {\"undo\":true}, or empty to drain the peer");
    }
    return json.path("undo").asBoolean();
  }

  private RegistryApi registry() {
    return mesh.registry().orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static Response write(RegistryApi.Recorded recorded) {
    return JsonResponses.json(
        200,
        JsonResponses.object()
            .put("peer", recorded.peer())
            .put("state", recorded.state())
            .put("message", recorded.message()));
  }

  /**
   * Forgets lost peers.
   *
   * @param peers their ids, separated by commas
   */
  private CompletionStage<Response> forget(String peers) {
    return mesh.consensus()
        .orElseThrow(() -> Problem.starting(mesh.health()))
        .forget(new TreeSet<>(List.of(peers.split(","))))
        .thenApply(PeerRoutes::write);
  }

  private static Response write(ConsensusApi.Forgotten forgotten) {
    ObjectNode json = JsonResponses.object();
    forgotten.incomplete().forEach(json.putArray("incomplete")::add);
    forgotten.empty().forEach(json.putArray("empty")::add);
    return JsonResponses.json(200, json.put("message", forgotten.message()));
  }
}
