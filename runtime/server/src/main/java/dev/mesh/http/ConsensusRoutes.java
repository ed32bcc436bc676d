package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.PbftJson;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/consensus}: the status of the replication groups, and changes of
 * their members and leaders.
 */
final class ConsensusRoutes extends AllDirectives {
  private final MeshApi mesh;
  private final BodyReader bodies;

  ConsensusRoutes(MeshApi mesh, BodyReader bodies) {
    this.mesh = mesh;
    this.bodies = bodies;
  }

  Route route() {
    return concat(
        pathEnd(() -> get(this::list)),
        path(
            "evidence",
            () ->
                get(() -> complete(JsonResponses.json(200, PbftJson.write(groups().evidence()))))),
        path(
            PathMatchers.segment().slash("members"),
            group -> post(() -> extractRequest(request -> change(request, changeMembers(group))))),
        path(
            PathMatchers.segment().slash("transfer"),
            group -> post(() -> extractRequest(request -> change(request, transfer(group))))));
  }

  private Route list() {
    return completeWithFuture(
        JsonResponses.of(() -> groups().groups().thenApply(raft -> write(raft, groups()))));
  }

  private Route change(
      HttpRequest request, Function<JsonNode, CompletionStage<ConsensusApi.Change>> call) {
    return completeWithFuture(
        JsonResponses.of(
            () -> bodies.readJson(request).thenCompose(call).thenApply(ConsensusRoutes::write)));
  }

  private Function<JsonNode, CompletionStage<ConsensusApi.Change>> changeMembers(String group) {
    return body -> {
      Json.refuseUnknownFields("a change of members", body, Set.of("add", "remove"));
      if (body.has("add") == body.has("remove")) {
        throw wrongBody("{\"add\":\"PEER\"} or {\"remove\":\"PEER\"}");
      }
      return body.has("add")
          ? groups().add(group, peer(body, "add"))
          : groups().remove(group, peer(body, "remove"));
    };
  }

  private Function<JsonNode, CompletionStage<ConsensusApi.Change>> transfer(String group) {
    return body -> {
      Json.refuseUnknownFields("a transfer", body, Set.of("to"));
      return groups().transfer(group, peer(body, "to"));
    };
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

  private static HttpResponse write(List<ConsensusApi.Group> groups, ConsensusApi api) {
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
  }

  private static void put(ObjectNode json, String field, OptionalLong value) {
    value.ifPresent(known -> json.put(field, known));
  }

  private static HttpResponse write(ConsensusApi.Change change) {
    return JsonResponses.json(
        200,
        JsonResponses.object()
            .put("group", change.group())
            .put("peer", change.peer())
            .put("outcome", change.outcome())
            .put("message", change.message()));
  }
}
