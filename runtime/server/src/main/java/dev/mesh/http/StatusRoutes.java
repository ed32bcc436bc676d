package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.DiagnosisJson;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RetryAfter;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes that report the state of the mesh: {@code health}, {@code ready} and {@code status}.
 */
final class StatusRoutes extends AllDirectives {
  private final MeshApi mesh;

  StatusRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  Route route() {
    return concat(path("health", () -> get(this::health)), path("status", () -> get(this::status)));
  }

  /**
   * Returns the route for probes and load balancers. The route needs no token, so it reveals only
   * whether this peer accepts work.
   */
  Route ready() {
    return get(
        () -> {
          boolean isReady = mesh.health().mode() == PeerMode.NORMAL && mesh.tasks().isPresent();
          HttpResponse response =
              JsonResponses.json(isReady ? 200 : 503, JsonResponses.object().put("ready", isReady));
          return complete(isReady ? response : response.addHeader(RetryAfter.create(1L)));
        });
  }

  private Route health() {
    MeshApi.Health health = mesh.health();
    ObjectNode json =
        JsonResponses.object().put("status", health.mode().text()).put("peer", health.peer());
    health.leader().ifPresent(leader -> json.put("leader", leader));
    health.detail().ifPresent(detail -> json.put("detail", detail));
    return complete(JsonResponses.json(200, json));
  }

  private Route status() {
    return completeWithFuture(
        JsonResponses.of(
            () ->
                mesh.diagnose()
                    .orElseThrow(() -> Problem.starting(mesh.health()))
                    .thenApply(
                        diagnosis -> JsonResponses.json(200, DiagnosisJson.write(diagnosis)))));
  }
}
