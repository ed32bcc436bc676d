package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.PeerJson;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.util.ByteString;

/**
 * The routes below {@code /v1/peers}: the list of peers, and {@code /{id}/drain}, {@code /leave}
 * and {@code /forget}, by which an operator changes a peer's membership state.
 */
final class PeerRoutes extends AllDirectives {

  private final MeshApi mesh;
  private final BodyReader bodies;

  PeerRoutes(MeshApi mesh, BodyReader bodies) {
    this.mesh = mesh;
    this.bodies = bodies;
  }

  Route route() {
    return concat(
        pathEnd(() -> get(this::list)),
        path(
            PathMatchers.segment().slash("drain"),
            peer ->
                concat(
                    post(() -> extractRequest(request -> drain(peer, request))),
                    delete(() -> change(registry -> registry.drain(peer, false))))),
        path(
            PathMatchers.segment().slash("leave"),
            peer -> post(() -> change(registry -> registry.leave(peer)))),
        path(PathMatchers.segment().slash("forget"), peers -> post(() -> forget(peers))));
  }

  private Route list() {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    mesh.peers().forEach(peer -> json.add(PeerJson.write(peer)));
    boolean stale = mesh.health().mode() == PeerMode.READ_ONLY;
    return complete(JsonResponses.markStale(stale, JsonResponses.json(200, json)));
  }

  /** Drains the peer if the body is empty. The body {@code {"undo":true}} ends the draining. */
  private Route drain(String peer, HttpRequest request) {
    return change(
        registry -> bodies.read(request).thenCompose(body -> registry.drain(peer, !hasUndo(body))));
  }

  private static boolean hasUndo(ByteString body) {
    if (body.isEmpty()) {
      return false;
    }
    JsonNode json = Json.readTree(body.toArray());
    if (!json.isObject() || (!json.isEmpty() && !json.path("undo").isBoolean())) {
      throw Problem.invalid("the body must be {\"undo\":true}, or empty to drain the peer");
    }
    return json.path("undo").asBoolean();
  }

  private Route change(Function<RegistryApi, CompletionStage<RegistryApi.Recorded>> call) {
    return completeWithFuture(
        JsonResponses.of(
            () ->
                call.apply(mesh.registry().orElseThrow(() -> Problem.starting(mesh.health())))
                    .thenApply(PeerRoutes::write)));
  }

  private static HttpResponse write(RegistryApi.Recorded recorded) {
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
  private Route forget(String peers) {
    return completeWithFuture(
        JsonResponses.of(
            () ->
                mesh.consensus()
                    .orElseThrow(() -> Problem.starting(mesh.health()))
                    .forget(new TreeSet<>(List.of(peers.split(","))))
                    .thenApply(PeerRoutes::write)));
  }

  private static HttpResponse write(ConsensusApi.Forgotten forgotten) {
    ObjectNode json = JsonResponses.object();
    forgotten.incomplete().forEach(json.putArray("incomplete")::add);
    forgotten.empty().forEach(json.putArray("empty")::add);
    return JsonResponses.json(200, json.put("message", forgotten.message()));
  }
}
