package dev.mesh.http;

import dev.mesh.agents.KnownWorkers;
import dev.mesh.alerts.Sight;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.ActivityJson;
import dev.mesh.http.json.CountsJson;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.tasks.activity.KindActivity;
import dev.mesh.protocols.tasks.activity.KindWorker;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.ActivityReads;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The routes below {@code /v1/kinds}: pause a kind of task, so that its waiting tasks do not start,
 * and resume the kind. Each answer lists the kinds that are paused. The route {@code /v1/counts}
 * counts the tasks of each kind, and {@code /v1/activity} adds their last hour and their workers.
 */
final class KindRoutes {
  private final ServedPeer mesh;

  KindRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/kinds", call -> answer(paused(call.sight()))).scoped(ScopeRule.FILTERED),
        Route.get("/v1/counts", call -> counts(call.sight())).scoped(ScopeRule.FILTERED),
        Route.get(
                "/v1/activity", call -> activity(call.sight(), call.parameter("prefix").orElse("")))
            .taking("prefix")
            .scoped(ScopeRule.FILTERED),
        Route.post("/v1/kinds/{kind}/pause", call -> answer(tasks().pause(call.path("kind"))))
            .needing(Role.ADMIN),
        Route.post("/v1/kinds/{kind}/resume", call -> answer(tasks().resume(call.path("kind"))))
            .needing(Role.ADMIN));
  }

  private CompletionStage<List<String>> paused(Sight sight) {
    return tasks().paused().thenApply(all -> all.stream().filter(sight::has).toList());
  }

  private CompletionStage<Response> counts(Sight sight) {
    return tasks()
        .counts()
        .thenCombine(
            tasks().keySpace(),
            (all, keys) -> CountsJson.write(sight.narrow(all), keys.filter(any -> sight.isAll())))
        .thenApply(JsonResponses::ok);
  }

  private CompletionStage<Response> activity(Sight sight, String prefix) {
    if (!(tasks() instanceof ActivityReads reads)) {
      throw Problem.starting(mesh.health());
    }
    CompletionStage<List<String>> paused = paused(sight);
    return tasks()
        .counts()
        .thenApply(sight::narrow)
        .thenApply(counts -> new ActivityJson(counts, prefix, mesh.peers()))
        .thenCompose(json ->
            reads
                .activity(json.shownKinds())
                .thenCompose(this::withoutAbsentAgents)
                .thenCombine(paused, json::write))
        .thenApply(JsonResponses::ok);
  }

  private CompletionStage<List<KindActivity>> withoutAbsentAgents(List<KindActivity> kinds) {
    return kinds.stream().flatMap(it -> it.workers().stream()).noneMatch(KindWorker::isOutside)
        ? CompletableFuture.completedStage(kinds)
        : mesh.knownWorkersIfQuick()
            .thenApply(known ->
                kinds.stream().map(known.orElse(KnownWorkers.NONE)::withoutAbsent).toList());
  }

  private Tasks tasks() {
    return mesh.tasks();
  }

  private static CompletionStage<Response> answer(CompletionStage<List<String>> paused) {
    return paused.thenApply(kinds -> JsonResponses.ok(Wire.write(new Answers.Paused(kinds))));
  }
}
