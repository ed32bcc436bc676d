package dev.mesh.http;

import dev.mesh.alerts.Sight;
import dev.mesh.client.operator.Alerts;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.Status;
import dev.mesh.client.operator.WorkOverview;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.CountsJson;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.KeySpace;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The routes that report the state of the mesh: {@code health}, {@code ready}, {@code overview} and
 * {@code status}.
 */
final class StatusRoutes {
  private final ServedPeer mesh;

  StatusRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/health", Route.atOnce(call -> JsonResponses.ok(Wire.write(mesh.health()))))
            .with(Route.Trait.URGENT)
            .scoped(ScopeRule.NOTHING_OWNED),
        Route.get("/v1/ready", Route.atOnce(call -> ready())).with(Route.Trait.PROBE),
        Route.get("/v1/overview", call -> overview(call.sight())).scoped(ScopeRule.FILTERED),
        Route.get("/v1/status", call -> status()));
  }

  /**
   * Answers probes and load balancers. The route needs no token, so it reveals only whether this
   * peer accepts work.
   */
  private Response ready() {
    boolean isReady = mesh.isReady();
    Response response =
        JsonResponses.json(isReady ? 200 : 503, JsonResponses.object().put("ready", isReady));
    return isReady ? response : response.withHeader("Retry-After", "1");
  }

  private CompletionStage<Response> overview(Sight sight) {
    int level = mesh.featureLevel();
    return mesh.countsIfQuick()
        .thenApply(counts -> counts.map(it -> CountsJson.brief(sight.narrow(it), Optional.empty())))
        .thenCombine(
            mesh.alerts(sight), (counts, alerts) -> new WorkOverview(level, counts, alerts))
        .thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }

  private CompletionStage<Response> status() {
    CompletionStage<Alerts> alerts = mesh.alerts(Sight.ALL);
    CompletionStage<Optional<KeySpace>> keys = mesh.keySpaceIfQuick();
    return mesh.diagnose()
        .thenCombine(
            mesh.countsIfQuick()
                .thenCombine(
                    keys, (counts, space) -> counts.map(it -> CountsJson.brief(it, space))),
            (diagnosis, counts) -> alerts.thenApply(it -> status(diagnosis, counts, it)))
        .thenCompose(status -> status);
  }

  private Response status(Diagnosis diagnosis, Optional<Answers.Counts> counts, Alerts alerts) {
    Health own = mesh.health();
    Status.Findings findings = Status.Findings.of(diagnosis);
    return JsonResponses.ok(
        Wire.write(new Status(findings, counts, alerts, own.version(), own.commit())));
  }
}
