package dev.mesh.http;

import dev.mesh.http.access.Role;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.protocols.directory.Discard;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The route by which an operator takes out a task that has stopped its ledger. */
final class DiscardRoutes {
  private final MeshApi mesh;

  DiscardRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(Route.post("/v1/tasks/{id}/discard", this::discard).needing(Role.ADMIN));
  }

  private CompletionStage<Response> discard(Call call) {
    return mesh.registry()
        .orElseThrow(() -> Problem.starting(mesh.health()))
        .discard(call.path("id"))
        .thenApply(DiscardRoutes::write);
  }

  private static Response write(Discard discard) {
    String message =
        "task '%s' is discarded before entry %d of %s; 'mesh status' shows whether the ledger goes on"
            .formatted(discard.task(), discard.index(), discard.ledger().describe());
    return JsonResponses.ok(
        JsonResponses.object()
            .put("task", discard.task())
            .put("group", Integer.toString(discard.ledger().value()))
            .put("index", discard.index())
            .put("message", message));
  }
}
