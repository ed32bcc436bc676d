package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.TaskJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The routes for external workers, written in any language. A worker claims (leases) tasks with
 * {@code POST /v1/work}, and reports on each task with {@code /v1/tasks/{id}/progress} and {@code
 * /result}.
 */
final class WorkRoutes extends AllDirectives {
  private static final Set<String> CLAIM_FIELDS =
      Set.of("worker", "kinds", "capabilities", "task", "max", "wait", "lease", "session");

  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  private final MeshApi mesh;
  private final HttpSettings settings;
  private final BodyReader bodies;

  WorkRoutes(MeshApi mesh, HttpSettings settings, BodyReader bodies) {
    this.mesh = mesh;
    this.settings = settings;
    this.bodies = bodies;
  }

  /** Returns the route of {@code /v1/work}. */
  Route claim() {
    return post(
        () ->
            answer(
                (caller, json) ->
                    tasks().claims().claim(claim(caller, json)).thenApply(TaskJson::writeClaimed)));
  }

  /** Returns the routes below {@code /v1/tasks} that report on a claimed task. */
  Route reports() {
    return concat(
        path(
            PathMatchers.segment().slash("progress"),
            id -> post(() -> report(id, (claims, json) -> renew(claims, id, json)))),
        path(
            PathMatchers.segment().slash("result"),
            id -> post(() -> report(id, (claims, json) -> finish(claims, id, json)))));
  }

  private Claim claim(Caller caller, JsonNode json) {
    Json.refuseUnknownFields("a claim", json, CLAIM_FIELDS);
    return new Claim(
        caller
            .actingAs(JsonFields.text(json, "worker"))
            .orElseThrow(() -> Problem.missing("worker", "\"a1\"")),
        Set.copyOf(JsonFields.texts(json, "kinds")),
        Set.copyOf(JsonFields.texts(json, "capabilities")),
        JsonFields.text(json, "task"),
        JsonFields.integer(json, "max").orElse(1),
        JsonFields.waitOf(json, settings.maxWait()).orElse(Duration.ZERO),
        JsonFields.duration(json, "lease").orElse(DEFAULT_LEASE),
        JsonFields.text(json, "session"));
  }

  private static CompletionStage<TaskView> renew(TaskClaims claims, String id, JsonNode json) {
    Json.refuseUnknownFields("a progress report", json, Set.of("token", "progress"));
    return claims.renew(id, token(json), JsonFields.text(json, "progress"));
  }

  private static CompletionStage<TaskView> finish(TaskClaims claims, String id, JsonNode json) {
    Json.refuseUnknownFields("a result", json, Set.of("token", "result", "resultBase64", "error"));
    Optional<String> error = JsonFields.text(json, "error");
    Optional<Bytes> result = JsonFields.bytes(json, "result");
    if (error.isPresent() == result.isPresent()) {
      throw Problem.invalid("a result has either the field 'result' or 'error'; send one of them");
    }
    return error.isPresent()
        ? claims.fail(id, token(json), error.get())
        : claims.complete(id, token(json), result.get().toArray());
  }

  private static long token(JsonNode json) {
    return JsonFields.number(json, "token")
        .orElseThrow(() -> Problem.missing("token", "17, from the claimed task"));
  }

  /**
   * Checks that the caller holds the task's lease, runs {@code call}, and answers with the updated
   * task.
   */
  private Route report(
      String id, BiFunction<TaskClaims, JsonNode, CompletionStage<TaskView>> call) {
    return answer(
        (caller, json) ->
            caller
                .checkHolds(tasks(), id, token(json))
                .thenCompose(held -> call.apply(tasks().claims(), json))
                .thenApply(TaskJson::write));
  }

  /** Answers with the JSON that {@code call} returns for the body of the request. */
  private <T extends JsonNode> Route answer(BiFunction<Caller, JsonNode, CompletionStage<T>> call) {
    return extractRequest(
        request ->
            completeWithFuture(
                JsonResponses.of(
                    () ->
                        bodies
                            .readJson(request)
                            .thenCompose(json -> call.apply(Caller.of(request), json))
                            .thenApply(json -> JsonResponses.json(200, json)))));
  }

  private Tasks tasks() {
    return mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health()));
  }
}
