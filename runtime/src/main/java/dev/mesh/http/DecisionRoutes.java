package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.decision.Protocol;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/** The routes below {@code /v1/decisions}: propose, vote, and wait for the outcome. */
final class DecisionRoutes extends AllDirectives {
  private static final Set<String> PROPOSAL_FIELDS =
      Set.of("id", "type", "body", "voters", "threshold", "deadline", "protocol");
  private static final String GOSSIP_NOTE =
      "this peer's own count; another peer finds the same outcome only if all votes reach it in time";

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
                concat(change(201, json -> decisions().propose(proposal(json))), read(this::list))),
        path(PathMatchers.segment(), id -> read(query -> await(id, query))),
        path(PathMatchers.segment().slash("votes"), id -> change(200, json -> vote(id, json))));
  }

  private Route change(int status, Function<JsonNode, CompletionStage<Decision>> call) {
    return post(
        () ->
            extractRequest(
                request ->
                    answer(
                        status,
                        () ->
                            bodies
                                .readJson(request)
                                .thenCompose(call)
                                .thenApply(DecisionRoutes::write))));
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

  private static Proposal proposal(JsonNode json) {
    Json.refuseUnknownFields("a proposal", json, PROPOSAL_FIELDS);
    if (json.path("voters").isArray() && json.path("voters").isEmpty()) {
      throw Problem.invalid("'voters' is empty; name some, or leave the field out for all peers");
    }
    return new Proposal(
        JsonFields.text(json, "id"),
        JsonFields.text(json, "type"),
        JsonFields.bytes(json, "body")
            .orElseThrow(() -> Problem.missing("body", "\"deploy version 2\""))
            .asUtf8(),
        json.path("voters").asText().equals("all") ? List.of() : JsonFields.texts(json, "voters"),
        JsonFields.decimal(json, "threshold").orElse(Proposal.DEFAULT_THRESHOLD),
        JsonFields.time(json, "deadline"),
        protocol(JsonFields.text(json, "protocol").orElse("raft")));
  }

  private static Protocol protocol(String name) {
    return Stream.of(Protocol.values())
        .filter(protocol -> protocol.text().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                Problem.invalid(
                    "the protocol '%s' is not supported; use raft or gossip".formatted(name)));
  }

  private CompletionStage<Decision> vote(String id, JsonNode json) {
    Json.refuseUnknownFields("a vote", json, Set.of("voter", "approve"));
    boolean approve =
        JsonFields.flag(json, "approve").orElseThrow(() -> Problem.missing("approve", "true"));
    return JsonFields.text(json, "voter")
        .map(voter -> decisions().vote(id, voter, approve))
        .orElseGet(() -> decisions().vote(id, approve));
  }

  private CompletionStage<JsonNode> await(String id, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of("wait"));
    return decisions()
        .await(id, Json.waitOf(query, settings.maxWait()).orElse(Duration.ZERO))
        .thenApply(DecisionRoutes::write);
  }

  private CompletionStage<JsonNode> list(Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of());
    return decisions()
        .list()
        .thenApply(
            all ->
                JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(all.stream().map(DecisionRoutes::write).toList()));
  }

  private static JsonNode write(Decision decision) {
    Motion motion = decision.motion();
    Protocol protocol = Protocol.of(motion.id());
    ObjectNode json =
        JsonResponses.object()
            .put("id", motion.id())
            .put("status", decision.status().name().toLowerCase(Locale.ROOT));
    motion.type().ifPresent(type -> json.put("type", type));
    json.put("body", motion.body())
        .put("protocol", protocol.text())
        .put("threshold", motion.threshold());
    motion.voters().forEach(json.putArray("voters")::add);
    decision.votes().forEach(json.putObject("votes")::put);
    json.put("proposed", time(motion.proposedAtMillis()))
        .put("deadline", time(motion.deadlineMillis()));
    if (!decision.isOpen()) {
      json.put("decided", time(decision.decidedAtMillis()));
    }
    decision.delivery().ifPresent(note -> json.put("delivery", note));
    return protocol == Protocol.GOSSIP ? json.put("note", GOSSIP_NOTE) : json;
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }
}
