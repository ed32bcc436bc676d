package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.decision.Protocol;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Scope;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.DecisionForms;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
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
  private final Tokens tokens;

  DecisionRoutes(ServedPeer mesh, HttpSettings settings, Tokens tokens) {
    this.mesh = mesh;
    this.settings = settings;
    this.tokens = tokens;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/v1/decisions", this::propose),
        Route.get("/v1/decisions", this::list).taking("voter").scoped(ScopeRule.IN_HANDLER),
        Route.get("/v1/decisions/{id}", this::await).taking("wait").scoped(this::checkSees),
        Route.post(
                "/v1/decisions/{id}/votes",
                call -> answer(200, vote(call.path("id"), call.caller(), call.json())))
            .scoped(this::checkSees));
  }

  private CompletionStage<Response> propose(Call call) {
    return answer(
        201,
        mesh.decisions()
            .propose(DecisionForms.parse(call.json(), mesh.now()))
            .thenApply(it -> {
              call.audit().about(it.id());
              return it;
            }));
  }

  /** A scoped token sees the votes of its team's workflows, and those that name it as a voter. */
  private boolean sees(Caller caller, Decision decision) {
    Motion motion = decision.motion();
    return caller
        .scope()
        .map(it ->
            tokens.isVoter(caller, motion)
                || (!it.isLimitedToKinds() && motion.task().filter(it::owns).isPresent()))
        .orElse(true);
  }

  private CompletionStage<Call> checkSees(Call call, Scope scope) {
    return mesh.decisions()
        .get(call.path("id"))
        .handle((decision, failure) -> {
          if (failure != null && !Problem.of(failure).isAboutAbsence()) {
            throw Problem.of(failure);
          } else if (failure != null || !sees(call.caller(), decision)) {
            throw Problem.forbidden(
                "there is no decision '%.200s' for your token; GET /v1/decisions lists those that it sees"
                    .formatted(call.path("id")));
          }
          return call;
        });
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
    Duration wait = Json.waitOf(call.parameter("wait"), settings.maxWait()).orElse(Duration.ZERO);
    if (Protocol.of(call.path("id")) == Protocol.RAFT) { // the others have quorums of their own
      call.exchange().waitsFor(wait);
    }
    return answer(200, mesh.decisions().await(call.path("id"), wait));
  }

  private CompletionStage<Response> list(Call call) {
    return call.parameter("voter")
        .map(mesh.decisions()::awaitingVoteOf)
        .orElseGet(mesh.decisions()::list)
        .thenApply(all ->
            all.stream().filter(it -> sees(call.caller(), it)).map(DecisionForms::write).toList())
        .thenApply(all -> JsonResponses.ok(JsonNodeFactory.instance.arrayNode().addAll(all)));
  }
}
