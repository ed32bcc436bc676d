package dev.mesh.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.ClaimJson;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.scope.Reach;
import dev.mesh.http.values.Inliner;
import dev.mesh.http.values.OldJavaWorkers;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskClaims.Claim;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.json.runs.LoadHeader;
import dev.mesh.task.json.runs.NewSteps;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The routes for external workers, written in any language. A worker claims (leases) tasks with
 * {@code POST /v1/work}, and reports on each task with {@code /v1/tasks/{id}/progress} and {@code
 * /result}. A claim may also carry the results of earlier tasks. A workflow also uses {@code
 * /steps}; {@link Claiming} and {@link ResultJson} have the JSON forms.
 */
final class WorkRoutes {

  private static final String STEPS = "/v1/tasks/{id}/steps";
  private static final String RESULT = "/v1/tasks/{id}/result";

  private static final String STOPPING = "stopping";
  private static final int MAX_RESULTS = 100;

  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(30);

  private final ServedPeer mesh;
  private final HttpSettings settings;
  private final Inliner inliner;
  private final Admission admission;

  WorkRoutes(ServedPeer mesh, HttpSettings settings, Inliner inliner, Admission admission) {
    this.inliner = inliner;
    this.admission = admission;
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return Stream.of(
            Route.post("/v1/work", this::work).with(Route.Trait.WAITS).audited(Audit.Kind.QUIET),
            Route.post("/v1/work/reports", this::reports).audited(Audit.Kind.QUIET),
            Route.post(STEPS, this::storeSteps).audited(Audit.Kind.WORK),
            Route.get(STEPS, this::readSteps).taking("token", "from").needing(Role.WORK),
            Route.post("/v1/tasks/{id}/progress", this::renew)
                .with(Route.Trait.URGENT)
                .audited(Audit.Kind.QUIET),
            Route.post("/v1/tasks/{id}/return", this::giveBack)
                .with(Route.Trait.URGENT)
                .audited(Audit.Kind.WORK),
            Route.post(RESULT, this::result).audited(Audit.Kind.WORK))
        .map(route -> route.with(Route.Trait.UNCOUNTED))
        .map(route -> route.scoped(ScopeRule.IN_HANDLER)) // see Caller.checkHolds
        .toList();
  }

  /**
   * Records the results in the request, and then claims tasks. If a result is refused, the others
   * are still recorded, and nothing is claimed.
   */
  private CompletionStage<Response> work(Call call) {
    Claiming.Request request = Wire.parse("a claim", call.json(), Claiming.Request.class);
    Claim claim = claim(call.caller(), request);
    Load load = call.header(LoadHeader.NAME).map(WorkRoutes::load).orElse(Load.UNKNOWN);
    return recordAll(call, results(request.results()), any -> claim(claim, load, call));
  }

  private static Load load(String header) {
    return LoadHeader.parse(header)
        .orElseThrow(() ->
            Problem.invalid(
                "the header Mesh-Load is '%.60s'; send it like 'slots=8, cpu=42', with 1 to %d slots, a whole percentage of 0 to 100, and an instance of 8 hexadecimal digits, each at most once"
                    .formatted(header, LoadHeader.MAX_SLOTS)));
  }

  private CompletionStage<Response> reports(Call call) {
    Claiming.Reports reports = Wire.parse("the reports", call.json(), Claiming.Reports.class);
    checkCount("running", reports.running());
    List<Result> all =
        Stream.concat(
                reports.running().stream().map(it -> stepsOf(it.id(), it.steps())),
                results(reports.results()).stream())
            .toList();
    Set<String> ids = new HashSet<>();
    for (Result report : all) {
      if (!ids.add(report.id())) {
        throw Problem.invalid(
            "task '%.200s' has two reports, which would have no order; send the second after the answer"
                .formatted(report.id()));
      }
    }
    return recordAll(call, all, json -> inliner.answer(call, 200, json));
  }

  /** Records results. If none is refused, goes on with an object that names the stopping tasks. */
  private CompletionStage<Response> recordAll(
      Call call, List<Result> results, Function<ObjectNode, CompletionStage<Response>> then) {
    return Stages.each(results, result -> record(call, result))
        .thenCompose(all -> {
          ObjectNode json = JsonResponses.object();
          all.stream()
              .filter(Recorded::isStopping)
              .forEach(it -> json.withArrayProperty(STOPPING).add(it.id()));
          List<Refusal> refusals = all.stream().flatMap(it -> it.refusal().stream()).toList();
          return refusals.isEmpty()
              ? then.apply(json)
              : CompletableFuture.completedStage(refuse(refusals, json));
        });
  }

  private CompletionStage<Response> claim(Claim claim, Load load, Call call) {
    StepClaims claims = claims();
    call.exchange().waitsFor(claim.maxWait());
    // A client that has closed only its half of the connection still gets what is there at once.
    Optional<CompletionStage<?>> abandoned =
        claim.maxWait().isZero() ? Optional.empty() : Optional.of(call.exchange().abandoned());
    Optional<String> session = call.header(Claiming.SESSION_HEADER);
    if (session.filter(it -> !it.equals(Claiming.KEPT) || claim.session().isEmpty()).isPresent()) {
      throw Problem.invalid(
          "the header Mesh-Session is '%.60s'; send it only as 'kept', with a claim that has a session"
              .formatted(session.get()));
    }
    claim.task().ifPresent(call.audit()::about);
    return new Reach(mesh)
        .claim(
            call.caller(),
            claim,
            it ->
                session.isPresent()
                    ? claims.claimRunsUnderKeptSession(it, load, abandoned)
                    : claims.claimRuns(it, load, abandoned))
        .thenApply(runs -> audited(call, runs))
        .thenCompose(
            runs -> OldJavaWorkers.readable(call, claim, runs, claims, inliner.transfers()))
        .thenCompose(runs ->
            Inliner.takesReferences(call)
                ? ClaimJson.write(claims, runs)
                : ClaimJson.writeForInlining(claims, runs))
        .thenCompose(
            tasks -> inliner.answer(call, 200, JsonNodeFactory.instance.arrayNode().addAll(tasks)));
  }

  private static List<StepClaims.Run> audited(Call call, List<StepClaims.Run> runs) {
    if (!runs.isEmpty()) {
      call.audit().countAs(Audit.Kind.WORK);
      for (StepClaims.Run run : runs) {
        call.audit().about(run.task().id());
        run.batch().forEach(it -> call.audit().about(it.task().id()));
      }
    }
    return runs;
  }

  private static void checkCount(String field, List<?> all) {
    if (all.size() > MAX_RESULTS) {
      throw Problem.invalid(
          "'%s' has %d entries; send at most %d at a time"
              .formatted(field, all.size(), MAX_RESULTS));
    }
  }

  private List<Result> results(List<Claiming.Result> all) {
    checkCount("results", all);
    return all.stream().map(it -> resultOf(it.id(), it.report())).toList();
  }

  /** A result that the mesh has not recorded. */
  private record Refusal(String id, Problem problem) {}

  private record Recorded(String id, boolean isStopping, Optional<Refusal> refusal) {}

  private CompletionStage<Recorded> record(Call call, Result result) {
    String action = result.output().outcome() == Outcome.STEP ? "POST " + STEPS : "POST " + RESULT;
    return CompletableFuture.completedStage(result)
        .thenCompose(it -> admitted(call, it))
        .thenCompose(output -> claims().reportBriefly(result.id(), result.token(), output))
        .whenComplete(
            (task, failure) -> call.audit().part(action, Audit.Kind.WORK, result.id(), failure))
        .handle((isStopping, failure) ->
            new Recorded(
                result.id(),
                failure == null && isStopping,
                Optional.ofNullable(failure)
                    .map(it -> new Refusal(result.id(), JsonResponses.reported(it)))));
  }

  /** Lists all refusals. The status is that of one that is worth a retry, if there is such. */
  private static Response refuse(List<Refusal> refusals, ObjectNode besides) {
    Problem main =
        refusals.stream()
            .map(Refusal::problem)
            .filter(problem -> problem.retryAfterSeconds().isPresent())
            .findFirst()
            .orElse(refusals.get(0).problem());
    ObjectNode json = main.json().setAll(besides);
    refusals.forEach(
        it -> json.withArrayProperty("refused").add(it.problem().json().put("id", it.id())));
    return JsonResponses.problem(main, json);
  }

  private Claim claim(Caller caller, Claiming.Request request) {
    return new Claim(
        caller
            .actingAs(request.worker())
            .orElseThrow(() -> WireException.missing("worker", "\"a1\"")),
        request.kinds(),
        request.capabilities(),
        request.task(),
        request.max().orElse(1),
        Collections.min(List.of(request.maxWait(), settings.maxWait())),
        request.lease().orElse(DEFAULT_LEASE),
        request.session());
  }

  private CompletionStage<Response> renew(Call call) {
    String id = call.path("id");
    Claiming.Progress it = Wire.parse("a progress report", call.json(), Claiming.Progress.class);
    return call.caller()
        .checkHolds(tasks(), id, it.token())
        .thenCompose(held ->
            call.prefersMinimal()
                ? claims().renewBriefly(id, it.token(), it.progress())
                : claims().renew(id, it.token(), it.progress()))
        .thenCompose(view -> reported(call, Optional.of(view)));
  }

  private CompletionStage<Response> giveBack(Call call) {
    String id = call.path("id");
    long token = Wire.parse("a return", call.json(), Claiming.Return.class).token();
    return call.caller()
        .checkHolds(tasks(), id, token)
        .thenCompose(held -> claims().giveBack(id, token))
        .thenApply(done -> JsonResponses.ok(JsonResponses.object()));
  }

  /** The end of a run, or only its latest steps. */
  private record Result(String id, long token, RunOutput output) {
    Result {
      for (StepRequest request : output.requests()) {
        if (request instanceof StepRequest.Plain plain
            && plain.command() instanceof StepCommand.Store entry
            && EntryKind.STATE.matches(entry.name())
            && TaskJson.parseState(entry.value()).isEmpty()) {
          throw Problem.invalid(
              "the value of 'state:' is not JSON: \"%.60s\"; put a text in quotes"
                  .formatted(entry.value().asUtf8()));
        }
      }
    }
  }

  private Result resultOf(String id, ResultJson report) {
    return new Result(id, report.token(), report.toOutput(mesh.now()));
  }

  private CompletionStage<Response> result(Call call) {
    Result result =
        resultOf(call.path("id"), Wire.parse("a result", call.json(), ResultJson.class));
    return report(call, result).thenCompose(it -> reported(call, it));
  }

  private CompletionStage<Response> storeSteps(Call call) {
    NewSteps steps = Wire.parse("a report of steps", call.json(), NewSteps.class);
    Result result = stepsOf(call.path("id"), steps);
    ObjectNode json = JsonResponses.object();
    return admitted(call, result)
        .thenCompose(output -> claims().reportBriefly(result.id(), result.token(), output))
        .thenCompose(
            isStopping -> inliner.answer(call, 200, isStopping ? json.put(STOPPING, true) : json));
  }

  private Result stepsOf(String id, NewSteps steps) {
    return new Result(
        id, steps.token(), new RunOutput(Outcome.STEP, Bytes.EMPTY, steps.requests(mesh.now())));
  }

  private CompletionStage<Response> reported(Call call, Optional<TaskView> task) {
    return inliner.answer(call, 200, task.map(TaskJson::write).orElseGet(JsonResponses::object));
  }

  private CompletionStage<Optional<TaskView>> report(Call call, Result result) {
    return admitted(call, result)
        .thenCompose(output -> claims().report(result.id(), result.token(), output));
  }

  private CompletionStage<RunOutput> admitted(Call call, Result result) {
    return call.caller()
        .checkHolds(tasks(), result.id(), result.token())
        .thenCompose(
            held -> admission.admit(call.caller(), call.audit(), result.id(), result.output()));
  }

  private CompletionStage<Response> readSteps(Call call) {
    String id = call.path("id");
    long token =
        call.number("token", 1, Long.MAX_VALUE)
            .orElseThrow(() ->
                Problem.invalid(
                    "'token' is missing; add that of the claimed task, like ?token=17"));
    int from = call.number("from", 0, Integer.MAX_VALUE).orElse(0L).intValue();
    return call.caller()
        .checkHolds(tasks(), id, token)
        .thenCompose(held -> claims().read(id, token, from))
        .thenApply(page ->
            Inliner.takesReferences(call) ? page : ClaimJson.cut(page, LargeValue.MAX_BYTES))
        .thenCompose(page -> inliner.answer(call, 200, Wire.write(Claiming.History.of(page))));
  }

  private StepClaims claims() {
    return (StepClaims) tasks().claims();
  }

  private Tasks tasks() {
    return mesh.tasks();
  }
}
