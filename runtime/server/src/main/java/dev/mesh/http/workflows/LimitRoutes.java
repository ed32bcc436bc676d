package dev.mesh.http.workflows;

import dev.mesh.http.access.Role;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes that list the limits of tasks, and by which an operator overrides them. */
public record LimitRoutes(ServedPeer mesh) {
  public List<Route> routes() {
    return List.of(
        Route.get("/v1/limits", this::list)
            .taking("prefix", "after")
            .scoped(ScopeRule.listing("prefix")),
        Route.put("/v1/limits/{key}", this::set).needing(Role.ADMIN),
        Route.delete("/v1/limits/{key}", call -> answer(mesh.tasks().resetLimit(call.path("key"))))
            .needing(Role.ADMIN));
  }

  private CompletionStage<Response> list(Call call) {
    return answer(
        mesh.tasks()
            .listLimits(call.parameter("prefix").orElse(""), call.parameter("after").orElse("")));
  }

  private CompletionStage<Response> set(Call call) {
    Requests.LimitNumbers it = Wire.parse("a limit", call.json(), Requests.LimitNumbers.class);
    return answer(mesh.tasks().setLimit(new Task.Limit(call.path("key"), it.max(), it.per())));
  }

  private static CompletionStage<Response> answer(CompletionStage<LimitPage> page) {
    return page.thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }
}
