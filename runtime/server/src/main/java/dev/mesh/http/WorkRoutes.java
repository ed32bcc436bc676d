package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.ClaimJson;
import dev.mesh.http.json.RunJson;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.persistence.Stages;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.replay.RunOutput;
import dev.mesh.task.replay.StepClaims;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routes for external workers, written in any language. A worker claims (leases) tasks with
 * {@code POST /v1/work}, and reports on each task with {@code /v1/tasks/{id}/progress} and {@code
 * /result}. A claim may also carry the results of earlier tasks. A workflow also uses {@code
 * /steps}; {@link ClaimJson} and {@link RunJson} have the JSON forms.
 */
final class WorkRoutes {
  private static final Set<String> CLAIM_FIELDS =
      Set.of(
          "worker", "kinds", "capabilities", "task", "max", "wait", "lease", "session", "results");
  private static final Set<String> LISTED_RESULT_FIELDS =
      Stream.concat(Stream.of("id"), RunJson.FIELDS.stream())
          .collect(Collectors.toUnmodifiableSet());
  private static final int MAX_RESULTS = 100;

  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  private final ServedPeer mesh;
  private final HttpSettings settings;

  WorkRoutes(ServedPeer mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/v1/work", this::work),
        Route.post("/v1/tasks/{id}/steps", this::storeSteps),
        Route.get("/v1/tasks/{id}/steps", this::readSteps)
            .taking("token", "from")
            .needing(Role.WORK),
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
    StepClaims claims = claims();
    // A client that has closed only its half of the connection still gets what is there at once.
    Optional<CompletionStage<?>> abandoned =
        claim.maxWait().isZero() ? Optional.empty() : Optional.of(call.exchange().abandoned());
    return claims
        .claimRuns(claim, abandoned)
        .thenCompose(runs -> ClaimJson.write(claims, runs))
        .thenApply(tasks -> JsonResponses.ok(JsonNodeFactory.instance.arrayNode().addAll(tasks)));
  }

  private List<Result> results(JsonNode claim) {
    List<JsonNode> all = JsonFields.objects(claim, "results");
    if (all.size() > MAX_RESULTS) {
      throw Problem.invalid(
          "'results' has %d entries; send at most %d at a time".formatted(all.size(), MAX_RESULTS));
    }
    all.forEach(json -> Json.refuseUnknownFields("a result", json, LISTED_RESULT_FIELDS));
    return all.stream()
        .map(
            json ->
                resultOf(
                    JsonFields.text(json, "id").orElseThrow(() -> Problem.missing("id", "\"t1\"")),
                    json))
        .toList();
  }

  /** A result that the mesh has not recorded. */
  private record Refusal(String id, Problem problem) {}

  private CompletionStage<Optional<Refusal>> record(Caller caller, Result result) {
    return CompletableFuture.completedStage(result)
        .thenCompose(it -> report(caller, it))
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
        Json.waitOf(JsonFields.text(json, "wait"), settings.maxWait()).orElse(Duration.ZERO),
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
        .thenCompose(held -> claims().renew(id, token, progress));
  }

  /** The end of a run, or only its latest steps. */
  private record Result(String id, long token, RunOutput output) {}

  private Result resultOf(String id, JsonNode json) {
    RunOutput output = RunJson.readEnd(json, mesh.now());
    return new Result(id, token(json), output);
  }

  private CompletionStage<Response> result(Call call) {
    JsonNode json = call.json();
    Json.refuseUnknownFields("a result", json, RunJson.FIELDS);
    return report(call.caller(), resultOf(call.path("id"), json)).thenApply(WorkRoutes::reported);
  }

  private CompletionStage<Response> storeSteps(Call call) {
    JsonNode json = call.json();
    Json.refuseUnknownFields("a report of steps", json, Set.of("token", "steps"));
    Result steps = new Result(call.path("id"), token(json), RunJson.readSteps(json, mesh.now()));
    return report(call.caller(), steps).thenApply(WorkRoutes::reported);
  }

  private static Response reported(Optional<TaskView> task) {
    return JsonResponses.ok(task.map(TaskJson::write).orElseGet(JsonResponses::object));
  }

  private CompletionStage<Optional<TaskView>> report(Caller caller, Result result) {
    return caller
        .checkHolds(tasks(), result.id(), result.token())
        .thenCompose(held -> claims().report(result.id(), result.token(), result.output()));
  }

  private CompletionStage<Response> readSteps(Call call) {
    String id = call.path("id");
    long token =
        call.number("token", 1, Long.MAX_VALUE)
            .orElseThrow(
                () ->
                    Problem.invalid(
                        "'token' is missing; add that of the claimed task, like ?token=17"));
    int from = call.number("from", 0, Integer.MAX_VALUE).orElse(0L).intValue();
    return call.caller()
        .checkHolds(tasks(), id, token)
        .thenCompose(held -> claims().read(id, token, from))
        .thenApply(page -> JsonResponses.ok(ClaimJson.write(page)));
  }

  private static long token(JsonNode json) {
    return JsonFields.number(json, "token")
        .orElseThrow(() -> Problem.missing("token", "17, from the claimed task"));
  }

  private static CompletionStage<Response> answer(CompletionStage<TaskView> task) {
    return task.thenApply(view -> JsonResponses.ok(TaskJson.write(view)));
  }

  private StepClaims claims() {
    return (StepClaims) tasks().claims();
  }

  private Tasks tasks() {
    return mesh.tasks();
  }
}
