package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.decision.Decisions;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.DecisionJson;
import dev.mesh.protocols.decision.Decision;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/** The routes below {@code /v1/decisions}: propose, vote, and wait for the outcome. */
final class DecisionRoutes extends AllDirectives {

  private final MeshApi mesh;
  private final HttpSettings settings;
  private final BodyReader bodies;

  DecisionRoutes(MeshApi mesh, HttpSettings settings, BodyReader bodies) {
    this.mesh = mesh;
    this.settings = settings;
    this.bodies = bodies;
  }

  Route route() {
    return concat(
        pathEnd(
            () ->
                concat(
                    change(201, (caller, json) -> decisions().propose(DecisionJson.parse(json))),
                    read(this::list))),
        path(PathMatchers.segment(), id -> read(query -> await(id, query))),
        path(
            PathMatchers.segment().slash("votes"),
            id -> change(200, (caller, json) -> vote(id, caller, json))));
  }

  private Route change(int status, BiFunction<Caller, JsonNode, CompletionStage<Decision>> call) {
    return post(
        () ->
            extractRequest(
                request ->
                    answer(
                        status,
                        () ->
                            bodies
                                .readJson(request)
                                .thenCompose(json -> call.apply(Caller.of(request), json))
                                .thenApply(DecisionJson::write))));
  }

  private Route read(Function<Map<String, String>, CompletionStage<JsonNode>> call) {
    return get(() -> parameterMap(query -> answer(200, () -> call.apply(query))));
  }

  private Route answer(int status, Supplier<CompletionStage<JsonNode>> call) {
    return completeWithFuture(
        JsonResponses.of(() -> call.get().thenApply(json -> JsonResponses.json(status, json))));
  }

  private Decisions decisions() {
    return mesh.decisions().orElseThrow(() -> Problem.starting(mesh.health()));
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

  private CompletionStage<JsonNode> await(String id, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of("wait"));
    return decisions()
        .await(id, Json.waitOf(query, settings.maxWait()).orElse(Duration.ZERO))
        .thenApply(DecisionJson::write);
  }

  private CompletionStage<JsonNode> list(Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of());
    return decisions()
        .list()
        .thenApply(
            all ->
                JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(all.stream().map(DecisionJson::write).toList()));
  }
}
