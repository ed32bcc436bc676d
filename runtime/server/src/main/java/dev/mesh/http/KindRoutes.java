package dev.mesh.http;

import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.ActivityJson;
import dev.mesh.http.json.CountsJson;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.ActivityReads;
import dev.mesh.task.json.Answers;
import dev.mesh.wire.Wire;
import java.util.List;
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
        Route.get(
                "/v1/kinds",
                call ->
                    answer(
                        tasks()
                            .paused()
                            .thenApply(all -> all.stream().filter(call::owns).toList())))
            .scoped(ScopeRule.FILTERED),
        Route.get(
            "/v1/counts",
            call ->
                tasks()
                    .counts()
                    .thenCombine(tasks().keySpace(), CountsJson::write)
                    .thenApply(JsonResponses::ok)),
        Route.get("/v1/activity", call -> activity(call.parameter("prefix").orElse("")))
            .taking("prefix"),
        Route.post("/v1/kinds/{kind}/pause", call -> answer(tasks().pause(call.path("kind"))))
            .needing(Role.ADMIN),
        Route.post("/v1/kinds/{kind}/resume", call -> answer(tasks().resume(call.path("kind"))))
            .needing(Role.ADMIN));
  }

  private CompletionStage<Response> activity(String prefix) {
    if (!(tasks() instanceof ActivityReads reads)) {
      throw Problem.starting(mesh.health());
    }
    CompletionStage<List<String>> paused = tasks().paused();
    return tasks()
        .counts()
        .thenApply(counts -> new ActivityJson(counts, prefix, mesh.peers()))
        .thenCompose(json -> reads.activity(json.shownKinds()).thenCombine(paused, json::write))
        .thenApply(JsonResponses::ok);
  }

  private Tasks tasks() {
    return mesh.tasks();
  }

  private static CompletionStage<Response> answer(CompletionStage<List<String>> paused) {
    return paused.thenApply(kinds -> JsonResponses.ok(Wire.write(new Answers.Paused(kinds))));
  }
}
