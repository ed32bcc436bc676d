package dev.mesh.http.workflows;

import dev.mesh.http.access.Role;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.scope.Reach;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.calls.HistoryReads;
import dev.mesh.task.json.Requests;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes with which an operator reads a whole history, and repairs a task. */
public record RepairRoutes(ServedPeer mesh) {
  public List<Route> routes() {
    return List.of(
        Route.get("/v1/tasks/{id}/history", this::history)
            .taking("from")
            .scoped(new Reach(mesh).reads()),
        Route.post("/v1/tasks/{id}/repairs", this::repair).needing(Role.ADMIN));
  }

  private CompletionStage<Response> history(Call call) {
    int from = call.number("from", 0, Integer.MAX_VALUE).orElse(0L).intValue();
    return HistoryReads.timedHistory(mesh.tasks(), Task.checkId(call.path("id")), from)
        .thenApply(page -> JsonResponses.ok(Wire.write(page)));
  }

  private CompletionStage<Response> repair(Call call) {
    String id = Task.checkId(call.path("id"));
    Requests.Repair asked = Wire.parse("a repair", call.json(), Requests.Repair.class);
    return AskedRepair.answer(mesh.tasks(), call.caller(), call.audit(), id, asked)
        .thenApply(JsonResponses::ok);
  }
}
