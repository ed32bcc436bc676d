package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.PbftJson;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.raft.FollowerStatus;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * The routes below {@code /v1/consensus}: the status of the replication groups, and changes of
 * their members and leaders.
 */
final class ConsensusRoutes {
  private final MeshApi mesh;

  ConsensusRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
            "/v1/consensus", call -> groups().groups().thenApply(raft -> write(raft, groups()))),
        Route.get(
            "/v1/consensus/evidence",
            Route.atOnce(call -> JsonResponses.ok(PbftJson.write(groups().evidence())))),
        change("/v1/consensus/{group}/members", this::changeMembers),
        change("/v1/consensus/{group}/transfer", this::transfer));
  }

  private static Route change(
      String template, BiFunction<String, JsonNode, CompletionStage<ConsensusApi.Change>> change) {
    return Route.post(
            template,
            call -> change.apply(call.path("group"), call.json()).thenApply(ConsensusRoutes::write))
        .needing(Role.ADMIN);
  }

  private CompletionStage<ConsensusApi.Change> changeMembers(String group, JsonNode body) {
    Json.refuseUnknownFields("a change of members", body, Set.of("add", "remove"));
    if (body.has("add") == body.has("remove")) {
      throw wrongBody("{\"add\":\"PEER\"} or {\"remove\":\"PEER\"}");
    }
    return body.has("add")
        ? groups().add(group, peer(body, "add"))
        : groups().remove(group, peer(body, "remove"));
  }

  private CompletionStage<ConsensusApi.Change> transfer(String group, JsonNode body) {
    Json.refuseUnknownFields("a transfer", body, Set.of("to"));
    return groups().transfer(group, peer(body, "to"));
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

  private ConsensusApi groups() {
    return mesh.consensus().orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static Response write(List<ConsensusApi.Group> groups, ConsensusApi api) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    groups.forEach(group -> json.add(write(group)));
    api.pbftGroups()
        .forEach((name, status) -> json.add(PbftJson.write(name, status, api.knownFaulty())));
    return JsonResponses.json(200, json);
  }

  private static ObjectNode write(ConsensusApi.Group group) {
    ObjectNode json = JsonResponses.object().put("group", group.id());
    group.name().ifPresent(name -> json.put("name", name));
    json.put("protocol", group.protocol());
    group.leader().ifPresent(leader -> json.put("leader", leader));
    put(json, "term", group.term());
    put(json, "commit", group.progress().commit());
    put(json, "applied", group.progress().applied());
    put(json, "lag", group.progress().lag());
    ArrayNode members = json.putArray("members");
    group.members().forEach(member -> write(member, members.addObject()));
    return json;
  }

  private static void write(ConsensusApi.Member member, ObjectNode json) {
    json.put("id", member.id());
    member.role().ifPresent(role -> json.put("role", role));
    json.put("voter", member.voter()).put("reachable", member.reachable());
    put(json, "match", member.match());
    put(json, "applied", member.applied());
    put(json, "lag", member.lag());
    member.follower().flatMap(FollowerStatus::lag).ifPresent(it -> put(json, "lagMs", it.millis()));
    member
        .follower()
        .flatMap(FollowerStatus::snapshot)
        .ifPresent(
            it ->
                json.putObject("snapshot")
                    .put("sentBytes", it.sentBytes())
                    .put("percent", it.percent()));
  }

  private static void put(ObjectNode json, String field, OptionalLong value) {
    value.ifPresent(known -> json.put(field, known));
  }

  private static Response write(ConsensusApi.Change change) {
    return JsonResponses.json(
        200,
        JsonResponses.object()
            .put("group", change.group())
            .put("peer", change.peer())
            .put("outcome", change.outcome())
            .put("message", change.message()));
  }
}
