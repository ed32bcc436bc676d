package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The routes for external workers, written in any language. A worker claims (leases) tasks with
 * {@code POST /v1/work}, and reports on each task with {@code /v1/tasks/{id}/progress} and {@code
 * /result}. A claim may also carry the results of earlier tasks.
 */
final class WorkRoutes {
  private static final Set<String> CLAIM_FIELDS =
      Set.of(
          "worker", "kinds", "capabilities", "task", "max", "wait", "lease", "session", "results");
  private static final Set<String> RESULT_FIELDS =
      Set.of("token", "result", "resultBase64", "error");
  private static final Set<String> LISTED_RESULT_FIELDS =
      Set.of("id", "token", "result", "resultBase64", "error");
  private static final int MAX_RESULTS = 100;

  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  private final MeshApi mesh;
  private final HttpSettings settings;

  WorkRoutes(MeshApi mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/v1/work", this::work),
        Route.post("/v1/tasks/{id}/progress", call -> answer(renew(call, call.json()))),
        Route.post("/v1/tasks/{id}/result", this::result));
  }

  /**
   * Records the results in the request, and then claims tasks. If a result is refused, the others
   * are still recorded, and nothing is claimed.
   */
  private CompletionStage<Response> work(Call call) {
    JsonNode json = call.json();
    Claim claim = claim(call.caller(), json);
    List<Result> results = results(json);
    return Stages.each(results, result -> record(call.caller(), result))
        .thenApply(refusals -> refusals.stream().flatMap(Optional::stream).toList())
        .thenCompose(
            refusals ->
                refusals.isEmpty()
                    ? claim(claim, call)
                    : CompletableFuture.completedStage(refuse(refusals)));
  }

  private CompletionStage<Response> claim(Claim claim, Call call) {
    TaskClaims claims = tasks().claims();
    // A client that has closed only its half of the connection still gets what is there at once.
    return (claim.maxWait().isZero()
            ? claims.claim(claim)
            : claims.claim(claim, call.exchange().abandoned()))
        .thenApply(tasks -> JsonResponses.ok(TaskJson.writeClaimed(tasks)));
  }

  private static List<Result> results(JsonNode claim) {
    List<JsonNode> all = JsonFields.objects(claim, "results");
    if (all.size() > MAX_RESULTS) {
      throw Problem.invalid(
          "'results' has %d entries; send at most %d at a time".formatted(all.size(), MAX_RESULTS));
    }
    all.forEach(json -> Json.refuseUnknownFields("a result", json, LISTED_RESULT_FIELDS));
    return all.stream()
        .map(
            json ->
                Result.of(
                    JsonFields.text(json, "id").orElseThrow(() -> Problem.missing("id", "\"t1\"")),
                    json))
        .toList();
  }

  /** A result that the mesh has not recorded. */
  private record Refusal(String id, Problem problem) {}

  private CompletionStage<Optional<Refusal>> record(Caller caller, Result result) {
    return CompletableFuture.completedStage(result)
        .thenCompose(it -> finish(caller, it))
        .handle(
            (task, failure) ->
                Optional.ofNullable(failure)
                    .map(it -> new Refusal(result.id(), JsonResponses.reported(it))));
  }

  /** Lists all refusals. The status is that of one that is worth a retry, if there is such. */
  private static Response refuse(List<Refusal> refusals) {
    Problem main =
        refusals.stream()
            .map(Refusal::problem)
            .filter(problem -> problem.retryAfterSeconds().isPresent())
            .findFirst()
            .orElse(refusals.get(0).problem());
    ObjectNode json = main.json();
    refusals.forEach(
        it -> json.withArrayProperty("refused").add(it.problem().json().put("id", it.id())));
    return JsonResponses.problem(main, json);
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

  private CompletionStage<TaskView> renew(Call call, JsonNode json) {
    Json.refuseUnknownFields("a progress report", json, Set.of("token", "progress"));
    String id = call.path("id");
    long token = token(json);
    Optional<String> progress = JsonFields.note(json, "progress");
    return call.caller()
        .checkHolds(tasks(), id, token)
        .thenCompose(held -> tasks().claims().renew(id, token, progress));
  }

  /** The outcome of a run. Exactly one of {@code output} and {@code error} is present. */
  private record Result(String id, long token, Optional<Bytes> output, Optional<String> error) {
    static Result of(String id, JsonNode json) {
      Optional<String> error = JsonFields.note(json, "error");
      Optional<Bytes> output = JsonFields.bytes(json, "result");
      if (error.isPresent() == output.isPresent()) {
        throw Problem.invalid(
            "a result has either the field 'result' or 'error'; send one of them");
      }
      return new Result(id, WorkRoutes.token(json), output, error);
    }
  }

  private CompletionStage<Response> result(Call call) {
    JsonNode json = call.json();
    Json.refuseUnknownFields("a result", json, RESULT_FIELDS);
    return answer(finish(call.caller(), Result.of(call.path("id"), json)));
  }

  private CompletionStage<TaskView> finish(Caller caller, Result result) {
    TaskClaims claims = tasks().claims();
    return caller
        .checkHolds(tasks(), result.id(), result.token())
        .thenCompose(
            held ->
                result.error().isPresent()
                    ? claims.fail(result.id(), result.token(), result.error().get())
                    : claims.complete(
                        result.id(), result.token(), result.output().orElseThrow().toArray()));
  }

  private static long token(JsonNode json) {
    return JsonFields.number(json, "token")
        .orElseThrow(() -> Problem.missing("token", "17, from the claimed task"));
  }

  private static CompletionStage<Response> answer(CompletionStage<TaskView> task) {
    return task.thenApply(view -> JsonResponses.ok(TaskJson.write(view)));
  }

  private Tasks tasks() {
    return mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health()));
  }
}
