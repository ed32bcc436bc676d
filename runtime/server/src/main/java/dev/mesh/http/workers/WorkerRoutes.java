package dev.mesh.http.workers;

import dev.mesh.agents.Absences;
import dev.mesh.agents.KnownWorkers;
import dev.mesh.client.operator.Done;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Reach;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.calls.MeshTasks;
import dev.mesh.task.calls.WorkerAdmin;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The routes of the workers, their drains, the demand, and a task's bids. All need feature level 4.
 */
public record WorkerRoutes(ServedPeer mesh) {
  public List<Route> routes() {
    return List.of(
        Route.get("/v1/workers", call -> list()),
        Route.post("/v1/workers/{id}/drain", call -> drain(call, true)).needing(Role.ADMIN),
        Route.delete("/v1/workers/{id}/drain", call -> drain(call, false)).needing(Role.ADMIN),
        Route.get("/v1/demand", this::demand).scoped(ScopeRule.FILTERED),
        Route.get("/v1/demand/{kind}", this::demandOfKind).scoped(ScopeRule.IN_HANDLER),
        Route.get("/v1/tasks/{id}/bids", this::bids).scoped(new Reach(mesh).reads()));
  }

  private CompletionStage<Response> list() {
    return known()
        .thenCombine(
            mesh.operate(it -> CompletableFuture.completedStage(it.drainedPeers())),
            (known, drainedPeers) -> ok(WorkerForms.list(known, drainedPeers)));
  }

  private CompletionStage<Response> demand(Call call) {
    return known().thenApply(it -> ok(WorkerForms.demand(it.all(), call::owns)));
  }

  private CompletionStage<Response> demandOfKind(Call call) {
    String kind = Task.checkKind(call.path("kind"));
    call.caller().scope().ifPresent(it -> it.checkClaim(kind));
    return known().thenApply(it -> ok(WorkerForms.demandOf(it.all(), kind)));
  }

  /** Reads the task first, so that an unknown id is refused. */
  private CompletionStage<Response> bids(Call call) {
    String id = Task.checkId(call.path("id"));
    WorkerAdmin workers = workers();
    return mesh.tasks()
        .get(id)
        .thenCompose(task -> workers.bids(id))
        .thenCompose(bids -> absentAmong(bids).thenApply(it -> ok(WorkerForms.bids(bids, it))));
  }

  private CompletionStage<Set<WorkerName>> absentAmong(Answer.Bids answer) {
    return answer.bids().stream().noneMatch(it -> it.worker().isOutside())
        ? CompletableFuture.completedStage(Set.of())
        : mesh.knownWorkersIfQuick().thenApply(it -> it.orElse(KnownWorkers.NONE).absentAgents());
  }

  private CompletionStage<Response> drain(Call call, boolean isDrained) {
    DrainRequest request = new DrainRequest(call.path("id"), isDrained);
    // The route for peers takes {"undo":true}, which must not do the opposite here.
    if (call.jsonBody().length > 0 && !call.json().equals(JsonResponses.object())) {
      throw Problem.invalid("a drain of a worker takes no body; use DELETE to end a drain");
    }
    return workers()
        .list()
        .thenCompose(all ->
            request.isForPeer(all, mesh.peers()) ? drainPeer(request) : drainProgram(request))
        .thenApply(WorkerRoutes::ok);
  }

  private CompletionStage<Done.WorkerChange> drainPeer(DrainRequest request) {
    return mesh.operate(it -> it.drain(new PeerId(request.worker()), request.isDrained()))
        .thenApply(done -> request.done(false));
  }

  private CompletionStage<Done.WorkerChange> drainProgram(DrainRequest request) {
    return workers()
        .setDrained(request.worker(), request.isDrained())
        .thenApply(done -> request.done(true));
  }

  private CompletionStage<KnownWorkers> known() {
    return new Absences(mesh).workers(workers());
  }

  private WorkerAdmin workers() {
    if (!(mesh.tasks() instanceof MeshTasks tasks)) {
      throw Problem.starting(mesh.health());
    }
    mesh.checkHas(Behaviour.WORKER_VIEWS, "the views and drains of workers");
    return tasks.workers();
  }

  private static Response ok(Record answer) {
    return JsonResponses.ok(Wire.write(answer));
  }
}
