package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.decision.Decisions;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.DecisionJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The routes below {@code /v1/decisions}: propose, vote, and wait for the outcome. */
final class DecisionRoutes {

  private final ServedPeer mesh;
  private final HttpSettings settings;

  DecisionRoutes(ServedPeer mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return List.of(
        Route.post(
            "/v1/decisions",
            call -> answer(201, decisions().propose(DecisionJson.parse(call.json(), mesh.now())))),
        Route.get("/v1/decisions", this::list).taking("voter"),
        Route.get("/v1/decisions/{id}", this::await).taking("wait"),
        Route.post(
            "/v1/decisions/{id}/votes",
            call -> answer(200, vote(call.path("id"), call.caller(), call.json()))));
  }

  private static CompletionStage<Response> answer(int status, CompletionStage<Decision> decision) {
    return decision.thenApply(it -> JsonResponses.json(status, DecisionJson.write(it)));
  }

  private Decisions decisions() {
    return mesh.decisions();
  }

  private CompletionStage<Decision> vote(String id, Caller caller, JsonNode json) {
    Json.refuseUnknownFields("a vote", json, Set.of("voter", "approve"));
    boolean approve =
        JsonFields.flag(json, "approve").orElseThrow(() -> Problem.missing("approve", "true"));
    return caller
        .actingAs(JsonFields.text(json, "voter"))
        .map(voter -> decisions().vote(id, voter, approve))
        .orElseGet(() -> decisions().vote(id, approve));
  }

  private CompletionStage<Response> await(Call call) {
    Duration wait = call.waitUpTo(settings.maxWait()).orElse(Duration.ZERO);
    return answer(200, decisions().await(call.path("id"), wait));
  }

  private CompletionStage<Response> list(Call call) {
    return call.parameter("voter")
        .map(decisions()::awaitingVoteOf)
        .orElseGet(decisions()::list)
        .thenApply(all -> all.stream().map(DecisionJson::write).toList())
        .thenApply(all -> JsonResponses.ok(JsonNodeFactory.instance.arrayNode().addAll(all)));
  }
}
