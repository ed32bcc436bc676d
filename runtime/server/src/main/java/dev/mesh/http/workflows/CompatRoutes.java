package dev.mesh.http.workflows;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.Requests;
import dev.mesh.task.service.RunCalls;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes that say which rules a kind follows: those of release 0.4, or the exact ones. */
public record CompatRoutes(ServedPeer mesh) {
  public List<Route> routes() {
    return List.of(
        Route.get("/v1/compat", this::list).scoped(ScopeRule.FILTERED),
        Route.put("/v1/work/kinds/{kind}/exact", this::declareExact).scoped(ScopeRule.IN_HANDLER),
        Route.put("/v1/work/kinds/{kind}/compat", this::declare).scoped(ScopeRule.IN_HANDLER));
  }

  private CompletionStage<Response> list(Call call) {
    return ((RunCalls) mesh.values())
        .compatKinds()
        .thenApply(all -> all.stream().filter(call::owns).toList())
        .thenApply(own -> JsonResponses.ok(Wire.write(new Answers.CompatKinds(own))));
  }

  private CompletionStage<Response> declare(Call call) {
    String kind = call.path("kind");
    call.caller().scope().ifPresent(it -> it.checkClaim(kind));
    return ((RunCalls) mesh.values())
        .storeCompat(kind, compatOf(call))
        .thenApply(done -> JsonResponses.ok(JsonResponses.object()));
  }

  private CompletionStage<Response> declareExact(Call call) {
    String kind = call.path("kind");
    call.caller().scope().ifPresent(it -> it.checkClaim(kind));
    return ((RunCalls) mesh.values())
        .declareExact(kind)
        .thenApply(done -> JsonResponses.ok(JsonResponses.object()));
  }

  private static Compat compatOf(Call call) {
    String release =
        Wire.parse("a choice of rules", call.json(), Requests.KindCompat.class).release();
    try {
      return Compat.parse("release", release);
    } catch (IllegalArgumentException e) {
      throw Problem.invalid(e.getMessage());
    }
  }
}
