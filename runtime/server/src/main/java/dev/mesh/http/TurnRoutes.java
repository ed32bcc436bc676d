package dev.mesh.http;

import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.KeySearch;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes for the keys and the tenants of tasks. {@link KeyRoutes} is about certificates. */
record TurnRoutes(ServedPeer mesh) {

  List<Route> routes() {
    ScopeRule owned = ScopeRule.owning("key", "the key");
    return List.of(
        Route.get("/v1/serial-keys/{key}", call -> answer(mesh.tasks().key(call.path("key"))))
            .scoped(owned),
        Route.get("/v1/serial-keys", this::list)
            .taking("prefix", "largestFirst", "limit", "after")
            .scoped(ScopeRule.listing("prefix")),
        Route.get("/v1/serial-keys/{key}/queue", this::queue).taking("after").scoped(owned),
        Route.delete("/v1/serial-keys/{key}/state", this::deleteState)
            .taking("version")
            .needing(Role.ADMIN),
        Route.get("/v1/blocked-keys", call -> answer(mesh.workLists().blockedKeys(prefixOf(call))))
            .scoped(ScopeRule.FILTERED),
        Route.get("/v1/tenants", call -> answer(mesh.workLists().tenants(prefixOf(call))))
            .scoped(ScopeRule.FILTERED));
  }

  private String prefixOf(Call call) {
    if (!call.sight().isAll()) {
      mesh.checkHas(Behaviour.TEAM_BACKLOGS, "a team's lists of blocked keys and tenants");
    }
    return call.sight().prefix();
  }

  private CompletionStage<Response> list(Call call) {
    KeySearch search = KeySearch.all().prefix(call.parameter("prefix").orElse(""));
    search = call.flag("largestFirst").orElse(false) ? search.largestFirst() : search;
    search =
        call.number("limit", 1, Tasks.MAX_LIST)
            .map(Long::intValue)
            .map(search::limit)
            .orElse(search);
    return answer(mesh.tasks().keys(call.parameter("after").map(search::after).orElse(search)));
  }

  private CompletionStage<Response> queue(Call call) {
    long after = call.number("after", 0, Long.MAX_VALUE).orElse(0L);
    return answer(mesh.workLists().queue(call.path("key"), after));
  }

  private CompletionStage<Response> deleteState(Call call) {
    String key = Task.checkKey(call.path("key"));
    long version =
        call.number("version", 0, Long.MAX_VALUE)
            .orElseThrow(() ->
                Problem.invalid(
                    "the parameter 'version' is missing; give the stateVersion from GET /v1/serial-keys?prefix="
                        + key));
    return mesh.tasks()
        .deleteKeyState(key, version)
        .thenApply(done -> JsonResponses.ok(JsonResponses.object().put("key", key)));
  }

  private static CompletionStage<Response> answer(CompletionStage<? extends Record> found) {
    return found.thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }
}
