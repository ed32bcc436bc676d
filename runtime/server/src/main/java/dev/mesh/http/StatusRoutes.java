package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.AlertJson;
import dev.mesh.http.json.CountsJson;
import dev.mesh.http.json.DiagnosisJson;
import dev.mesh.http.route.Route;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The routes that report the state of the mesh: {@code health}, {@code ready} and {@code status}.
 */
final class StatusRoutes {
  private final MeshApi mesh;

  StatusRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/health", Route.atOnce(call -> health())),
        Route.get("/v1/ready", Route.atOnce(call -> ready())).with(Route.Trait.PROBE),
        Route.get("/v1/status", call -> status()));
  }

  /**
   * Answers probes and load balancers. The route needs no token, so it reveals only whether this
   * peer accepts work.
   */
  private Response ready() {
    boolean isReady =
        mesh.health().mode() == PeerMode.NORMAL && mesh.tasks().isPresent() && mesh.isStaying();
    Response response =
        JsonResponses.json(isReady ? 200 : 503, JsonResponses.object().put("ready", isReady));
    return isReady ? response : response.withHeader("Retry-After", "1");
  }

  private Response health() {
    MeshApi.Health health = mesh.health();
    ObjectNode json =
        JsonResponses.object().put("status", health.mode().text()).put("peer", health.peer());
    health.leader().ifPresent(leader -> json.put("leader", leader));
    health.detail().ifPresent(detail -> json.put("detail", detail));
    return JsonResponses.ok(json);
  }

  private CompletionStage<Response> status() {
    return mesh.diagnose()
        .orElseThrow(() -> Problem.starting(mesh.health()))
        .thenApply(DiagnosisJson::write)
        .thenCombine(
            mesh.countsIfQuick(),
            (json, counts) -> {
              counts.ifPresent(it -> json.set("tasks", CountsJson.brief(it)));
              return json;
            })
        .thenCombine(
            mesh.alerts(),
            (json, alerts) -> {
              AlertJson.addTo(json, alerts);
              return JsonResponses.ok(json);
            });
  }
}
