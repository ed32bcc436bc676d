package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.operator.Operator;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The routes by which an {@link Operator} sees and changes the peers, the replication groups and
 * the feature level, and discards a task that has stopped its ledger.
 */
final class OperatorRoutes {
  private static final int MAX_ZONE_LENGTH = 255;

  private final ServedPeer mesh;

  OperatorRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return Stream.concat(reads(), changes().map(route -> route.needing(Role.ADMIN))).toList();
  }

  private Stream<Route> reads() {
    return Stream.of(
        Route.get("/v1/peers", Route.atOnce(call -> peers())),
        Route.get("/v1/consensus", call -> list(Operator::groups)),
        Route.get(
            "/v1/consensus/evidence",
            call -> list(it -> CompletableFuture.completedStage(it.evidence()))),
        Route.get("/v1/consensus/leaders", call -> answer(Operator::leaders)),
        Route.get("/v1/upgrade", call -> upgrade()));
  }

  private Stream<Route> changes() {
    return Stream.of(
        Route.post("/v1/peers/{id}/drain", call -> drain(call, !hasUndo(call))),
        Route.delete("/v1/peers/{id}/drain", call -> drain(call, false)),
        Route.post(
            "/v1/peers/{id}/leave", call -> answer(it -> it.leave(it.peerCalled(call.path("id"))))),
        Route.post(
            "/v1/peers/{id}/forget",
            call -> answer(it -> it.forget(List.of(call.path("id").split(","))))),
        Route.post("/v1/consensus/{group}/members", this::changeMembers),
        Route.post("/v1/consensus/{group}/transfer", this::transfer),
        Route.delete(
            "/v1/consensus/{group}/transfer", call -> answer(it -> it.unpin(call.path("group")))),
        Route.put("/v1/consensus/leaders/zone", this::prefer),
        Route.delete(
            "/v1/consensus/leaders/zone", call -> answer(it -> it.preferZone(Optional.empty()))),
        Route.post("/v1/upgrade/hold", call -> answer(it -> it.holdLevel(true))),
        Route.delete("/v1/upgrade/hold", call -> answer(it -> it.holdLevel(false))),
        Route.post("/v1/tasks/{id}/discard", call -> answer(it -> it.discard(call.path("id")))));
  }

  private <T extends Record> CompletionStage<Response> answer(
      Function<Operator, CompletionStage<T>> command) {
    return mesh.operate(command).thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }

  private <T extends Record> CompletionStage<Response> list(
      Function<Operator, CompletionStage<List<T>>> command) {
    return mesh.operate(command).thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }

  private Response peers() {
    return JsonResponses.markStale(
        mesh.mode() == PeerMode.READ_ONLY, JsonResponses.ok(Wire.write(mesh.peers())));
  }

  private CompletionStage<Response> upgrade() {
    return answer(it -> CompletableFuture.completedStage(it.upgrade()))
        .thenApply(it -> JsonResponses.markStale(mesh.mode() != PeerMode.NORMAL, it));
  }

  private CompletionStage<Response> drain(Call call, boolean isDraining) {
    return answer(it -> it.drain(it.peerCalled(call.path("id")), isDraining));
  }

  /** Returns whether the body is {@code {"undo":true}}, which ends the draining. */
  private static boolean hasUndo(Call call) {
    if (call.jsonBody().length == 0) {
      return false;
    }
    JsonNode json = call.json();
    JsonFields.refuseUnknown("a drain", json, Set.of("undo"));
    if (!json.isObject() || (!json.isEmpty() && !json.path("undo").isBoolean())) {
      throw Problem.invalid("the body must be {\"undo\":true}, or empty to drain the peer");
    }
    return json.path("undo").asBoolean();
  }

  private CompletionStage<Response> changeMembers(Call call) {
    JsonNode body = call.json();
    JsonFields.refuseUnknown("a change of members", body, Set.of("add", "remove"));
    boolean adds = body.has("add");
    if (adds == body.has("remove")) {
      throw wrongBody("{\"add\":\"PEER\"} or {\"remove\":\"PEER\"}");
    }
    String group = call.path("group");
    String peer = peer(body, adds ? "add" : "remove");
    call.audit().detail(adds ? "add" : "remove", peer);
    return answer(it -> adds ? it.add(group, peer) : it.remove(group, peer));
  }

  private CompletionStage<Response> transfer(Call call) {
    JsonNode body = call.json();
    JsonFields.refuseUnknown("a transfer", body, Set.of("to"));
    String peer = peer(body, "to");
    call.audit().detail("to", peer);
    return answer(it -> it.transfer(call.path("group"), peer));
  }

  private static String peer(JsonNode body, String field) {
    if (!body.path(field).isTextual()) {
      throw wrongBody("{\"%s\":\"PEER\"}".formatted(field));
    }
    return body.path(field).textValue();
  }

  private static Problem wrongBody(String form) {
    return Problem.invalid("the body must be %s, with the id of one peer".formatted(form));
  }

  private CompletionStage<Response> prefer(Call call) {
    JsonNode body = call.json();
    JsonFields.refuseUnknown("a preferred zone", body, Set.of("zone"));
    String zone = body.path("zone").textValue();
    if (zone == null || zone.isEmpty() || zone.length() > MAX_ZONE_LENGTH) {
      throw Problem.invalid(
          "the body must be {\"zone\":\"ZONE\"}, with 1 to %d characters"
              .formatted(MAX_ZONE_LENGTH));
    }
    call.audit().detail("zone", zone);
    return answer(it -> it.preferZone(Optional.of(zone)));
  }
}
