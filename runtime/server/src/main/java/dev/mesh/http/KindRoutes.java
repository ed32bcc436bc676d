package dev.mesh.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.task.Tasks;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes below {@code /v1/kinds}: pause a kind of task, so that its waiting tasks do not start,
 * and resume the kind. Each answer lists the kinds that are paused.
 */
final class KindRoutes extends AllDirectives {
  private final MeshApi mesh;

  KindRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  Route route() {
    return concat(
        pathEnd(() -> get(() -> answer(Tasks::paused))),
        path(
            PathMatchers.segment().slash("pause"),
            kind -> post(() -> answer(tasks -> tasks.pause(kind)))),
        path(
            PathMatchers.segment().slash("resume"),
            kind -> post(() -> answer(tasks -> tasks.resume(kind)))));
  }

  private Route answer(Function<Tasks, CompletionStage<List<String>>> call) {
    return completeWithFuture(
        JsonResponses.of(
            () ->
                call.apply(mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health())))
                    .thenApply(KindRoutes::json)
                    .thenApply(json -> JsonResponses.json(200, json))));
  }

  private static ObjectNode json(List<String> paused) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    paused.forEach(json.putArray("paused")::add);
    return json;
  }
}
