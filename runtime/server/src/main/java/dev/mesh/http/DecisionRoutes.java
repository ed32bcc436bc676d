package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.http.access.Caller;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.DecisionForms;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.DecisionJson;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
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
            call ->
                answer(
                    201, mesh.decisions().propose(DecisionForms.parse(call.json(), mesh.now())))),
        Route.get("/v1/decisions", this::list).taking("voter"),
        Route.get("/v1/decisions/{id}", this::await).taking("wait"),
        Route.post(
            "/v1/decisions/{id}/votes",
            call -> answer(200, vote(call.path("id"), call.caller(), call.json()))));
  }

  private static CompletionStage<Response> answer(int status, CompletionStage<Decision> decision) {
    return decision.thenApply(it -> JsonResponses.json(status, DecisionForms.write(it)));
  }

  private CompletionStage<Decision> vote(String id, Caller caller, JsonNode json) {
    DecisionJson.Vote vote = Wire.parse("a vote", json, DecisionJson.Vote.class);
    return caller
        .actingAs(vote.voter())
        .map(voter -> mesh.decisions().vote(id, voter, vote.approve()))
        .orElseGet(() -> mesh.decisions().vote(id, vote.approve()));
  }

  private CompletionStage<Response> await(Call call) {
    Duration wait = call.waitUpTo(settings.maxWait()).orElse(Duration.ZERO);
    return answer(200, mesh.decisions().await(call.path("id"), wait));
  }

  private CompletionStage<Response> list(Call call) {
    return call.parameter("voter")
        .map(mesh.decisions()::awaitingVoteOf)
        .orElseGet(mesh.decisions()::list)
        .thenApply(all -> all.stream().map(DecisionForms::write).toList())
        .thenApply(all -> JsonResponses.ok(JsonNodeFactory.instance.arrayNode().addAll(all)));
  }
}
