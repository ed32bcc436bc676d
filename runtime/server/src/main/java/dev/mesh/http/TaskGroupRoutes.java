package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.WorkLists;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The routes below {@code /v1/groups}: list the groups, count, await and cancel the tasks of a
 * group, and record the beginning and end of the job that these tasks form.
 */
final class TaskGroupRoutes {
  private static final long DEFAULT_LIMIT = 100;

  private final ServedPeer mesh;
  private final HttpSettings settings;

  TaskGroupRoutes(ServedPeer mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    ScopeRule owned = ScopeRule.owning("name", "the group");
    return List.of(
        Route.get("/v1/groups", this::list)
            .taking("prefix", "after", "limit", "open")
            .scoped(ScopeRule.listing("prefix")),
        Route.get("/v1/groups/{name}", this::read).taking("wait").scoped(owned),
        Route.delete(
                "/v1/groups/{name}",
                call -> count(call.caller().callsTo(tasks()).cancelGroup(call.path("name"))))
            .scoped(owned),
        Route.post("/v1/groups/{name}/begin", this::begin),
        Route.post(
            "/v1/groups/{name}/end",
            call -> end(tasks(), call.path("name")).thenApply(JsonResponses::ok)));
  }

  private CompletionStage<Response> list(Call call) {
    int limit = call.number("limit", 1, WorkLists.MAX_GROUPS).orElse(DEFAULT_LIMIT).intValue();
    String prefix = call.parameter("prefix").orElse("");
    String after = call.parameter("after").orElse("");
    WorkLists lists = mesh.workLists();
    return (call.flag("open").orElse(false)
            ? lists.openGroups(prefix, after, limit)
            : lists.groups(prefix, after, limit))
        .thenApply(page -> JsonResponses.ok(Wire.write(page)));
  }

  private CompletionStage<Response> read(Call call) {
    Duration wait = call.waitUpTo(settings.maxWait()).orElse(Duration.ZERO);
    return count(tasks().awaitGroup(call.path("name"), wait));
  }

  private CompletionStage<Response> begin(Call call) {
    tasks(); // refuses the call while the peer starts
    return mesh.beginJob(Task.checkGroup(call.path("name"))).thenApply(JsonResponses::ok);
  }

  /**
   * Ends a job. The task counts are absent if the mesh stores none of the job's tasks, for example
   * because the job had no inputs.
   */
  private CompletionStage<ObjectNode> end(Tasks tasks, String name) {
    return tasks
        .group(name)
        .thenApply(group -> Wire.write(group))
        .exceptionally(failure -> {
          if (Problem.of(failure).status() != 404) {
            throw Problem.of(failure);
          }
          return JsonResponses.object();
        })
        .thenCompose(counts -> mesh.endJob(name, counts));
  }

  private static CompletionStage<Response> count(CompletionStage<TaskGroup> group) {
    return group.thenApply(it -> JsonResponses.ok(Wire.write(it)));
  }

  private Tasks tasks() {
    return mesh.tasks();
  }
}
