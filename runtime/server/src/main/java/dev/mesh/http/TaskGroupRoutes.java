package dev.mesh.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.task.Task;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/groups}: count, await and cancel the tasks of a group, and record the
 * beginning and end of the job that these tasks form.
 */
final class TaskGroupRoutes extends AllDirectives {
  private final MeshApi mesh;
  private final HttpSettings settings;

  TaskGroupRoutes(MeshApi mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  Route route() {
    return concat(
        path(
            PathMatchers.segment(),
            name ->
                concat(
                    get(() -> parameterMap(query -> count(tasks -> read(tasks, name, query)))),
                    delete(() -> count(tasks -> tasks.cancelGroup(name))))),
        path(
            PathMatchers.segment().slash("begin"),
            name -> post(() -> answer(tasks -> mesh.jobs().begin(Task.checkGroup(name))))),
        path(
            PathMatchers.segment().slash("end"),
            name -> post(() -> answer(tasks -> end(tasks, name)))));
  }

  private CompletionStage<TaskGroup> read(Tasks tasks, String name, Map<String, String> query) {
    Json.refuseUnknownParameters(query, Set.of("wait"));
    return tasks.awaitGroup(name, Json.waitOf(query, settings.maxWait()).orElse(Duration.ZERO));
  }

  /**
   * Ends a job. The task counts are absent if the mesh stores none of the job's tasks, for example
   * because the job had no inputs.
   */
  private CompletionStage<ObjectNode> end(Tasks tasks, String name) {
    return tasks
        .group(name)
        .thenApply(TaskGroupRoutes::json)
        .exceptionally(
            failure -> {
              if (Problem.of(failure).status() != 404) {
                throw Problem.of(failure);
              }
              return JsonResponses.object();
            })
        .thenCompose(counts -> mesh.jobs().end(name, counts));
  }

  private Route count(Function<Tasks, CompletionStage<TaskGroup>> call) {
    return answer(tasks -> call.apply(tasks).thenApply(TaskGroupRoutes::json));
  }

  private Route answer(Function<Tasks, CompletionStage<ObjectNode>> call) {
    return completeWithFuture(
        JsonResponses.of(
            () ->
                call.apply(mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health())))
                    .thenApply(json -> JsonResponses.json(200, json))));
  }

  private static ObjectNode json(TaskGroup group) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("group", group.name())
        .put("open", group.open())
        .put("completed", group.completed())
        .put("failed", group.failed())
        .put("cancelled", group.cancelled())
        .put("expired", group.expired());
  }
}
