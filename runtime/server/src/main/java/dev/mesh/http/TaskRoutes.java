package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.Submission;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.HeaderChecks;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.http.scope.Reach;
import dev.mesh.http.turns.TeamTurns;
import dev.mesh.http.values.Inliner;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.calls.WatchedSubmissions;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.ForeignFields.TagUse;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The routes below {@code /v1/tasks}: submit, read, list, cancel and retry tasks. {@link
 * Submission} reads a task, {@link TaskJson} writes it, {@link TaskListRoute} has the lists, and
 * {@link TaskLines} handles the submission of many tasks in one request.
 */
final class TaskRoutes {
  private static final int MAX_IDS = 100;

  /** Stays below the 15 s after which the clients of 0.5 give up on an answer. */
  private static final Duration CANCEL_WAIT = Duration.ofSeconds(10);

  private final ServedPeer mesh;
  private final HttpSettings settings;
  private final Inliner inliner;
  private final Admission admission;
  private final Reach reach;
  private final TeamTurns turns;

  TaskRoutes(
      ServedPeer mesh,
      HttpSettings settings,
      Inliner inliner,
      Admission admission,
      TeamTurns turns) {
    this.turns = turns;
    this.inliner = inliner;
    this.admission = admission;
    this.reach = new Reach(mesh);
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/v1/tasks", this::submit)
            .taking("wait", NewTask.TAGGED, NewTask.WITH_HEADERS, NewTask.WITH_AGAIN)
            .with(Route.Trait.OWN_BODY)
            .scoped(ScopeRule.IN_HANDLER),
        Route.get("/v1/tasks/{id}", this::readOne).taking("wait").scoped(reach.reads()),
        Route.get("/v1/tasks", call -> isByIds(call) ? readSeveral(call) : list(call))
            .taking(TaskListRoute.parametersWith("wait"))
            .scoped((call, scope) ->
                (isByIds(call) ? ScopeRule.IN_HANDLER : TaskListRoute.ruleOf(call))
                    .apply(call, scope)),
        Route.delete("/v1/tasks/{id}", this::cancel).taking("ifOpen").scoped(reach.changes()),
        Route.get("/v1/tasks/{id}/handler", call -> handler(id(call))).scoped(reach.reads()),
        Route.post("/v1/tasks/{id}/retry", this::retry).scoped(reach.changes()),
        Route.post("/v1/tasks/{id}/skip", call -> answer(call, tasks().skip(id(call))))
            .scoped(reach.changes()));
  }

  private static boolean isByIds(Call call) {
    return call.query().containsKey("ids");
  }

  private static String id(Call call) {
    return Task.checkId(call.path("id"));
  }

  private CompletionStage<Response> cancel(Call call) {
    boolean ifOpen = call.flag("ifOpen").orElse(false);
    CompletionStage<TaskView> task =
        call.caller().callsTo(tasks()).cancel(id(call), ifOpen).thenApply(call.audit()::changedTo);
    return answer(call, call.prefersAsync() ? task : task.thenCompose(this::awaitStop));
  }

  /** Waits for the end of an exact task, because clients of 0.5 take any answer for the end. */
  private CompletionStage<TaskView> awaitStop(TaskView cancelled) {
    if (!cancelled.isStopping()) {
      return CompletableFuture.completedStage(cancelled);
    }
    return tasks()
        .await(cancelled.id(), CANCEL_WAIT)
        .thenApply(task -> {
          if (!task.status().terminal()) {
            throw new Problem(
                503,
                "unavailable",
                "task '%s' has the cancel, and still stops or undoes its work; ask again, or send the header 'Prefer: respond-async'"
                    .formatted(task.id()));
          }
          return task;
        });
  }

  /** Clients log the field {@code warning}, so that nobody misses what a retry leaves wrong. */
  private CompletionStage<Response> retry(Call call) {
    return call.caller()
        .callsTo(tasks())
        .retry(id(call))
        .thenCompose(view -> {
          ObjectNode json = TaskJson.write(view);
          if (!view.warnings().isEmpty()) {
            json.put("warning", String.join("\n", view.warnings()));
          }
          return inliner.answer(call, 200, json);
        });
  }

  private CompletionStage<Response> submit(Call call) {
    Optional<Duration> wait = call.waitUpTo(settings.maxWait());
    boolean insists =
        call.flag(NewTask.WITH_HEADERS).orElse(false) || call.flag(NewTask.TAGGED).orElse(false);
    Function<byte[], Submission> parser =
        json ->
            Submission.parse(
                Admission.withId(
                    call.caller(),
                    Submission.object(HeaderChecks.checkJson(call.exchange(), json))),
                mesh.now(),
                insists ? TagUse.REQUIRED : mesh.tagUse());
    String type = mediaType(call);
    return switch (type) {
      case TaskLines.TYPE ->
          CompletableFuture.completedStage(
              TaskLines.response(
                  call,
                  tasks(),
                  parser,
                  admission,
                  turns.queueOf(call.caller()),
                  settings,
                  inliner,
                  wait));
      case JsonResponses.TYPE ->
          call.exchange().readBody().thenCompose(body -> submitOne(call, body, parser, wait));
      default ->
          throw new Problem(
              415,
              "content-type",
              ("the content type '%.100s' is not supported; send application/json for one task,"
                      + " or application/x-ndjson for one task on each line")
                  .formatted(type));
    };
  }

  private static String mediaType(Call call) {
    String header = call.header("Content-Type").orElse("none");
    int end = header.indexOf(';');
    return (end < 0 ? header : header.substring(0, end)).strip().toLowerCase(Locale.ROOT);
  }

  private CompletionStage<Response> submitOne(
      Call call, byte[] body, Function<byte[], Submission> parser, Optional<Duration> wait) {
    Tasks tasks = tasks();
    call.exchange().memory().checkFits(Json.treeBytes(body));
    Submission task = parser.apply(body).tracedBy(call);
    call.audit().about(task.task().id());
    return task.admitted(admission, call.caller()).thenCompose(it -> submit(call, tasks, it, wait));
  }

  private CompletionStage<Response> submit(
      Call call, Tasks tasks, Submission task, Optional<Duration> wait) {
    return wait.isPresent() && tasks instanceof WatchedSubmissions calls
        ? watch(call, tasks, task, calls, wait.get())
        : task.enqueue(tasks)
            .thenCompose(
                it -> wait.isEmpty() ? accepted(call, it) : await(call, tasks, it, wait.get()));
  }

  /** Submits a task, and waits for it. A short task needs only one call to the ledger. */
  private CompletionStage<Response> watch(
      Call call, Tasks tasks, Submission task, WatchedSubmissions calls, Duration wait) {
    return calls
        .enqueueAndWatch(
            task.task(),
            wait,
            open -> {
              call.audit().changed();
              answerOnStop(
                  call,
                  () ->
                      new Submission.Accepted(
                          new Tasks.Submitted(open.get(), false), task.warning()));
            })
        .handle((watched, refusal) -> {
          if (refusal != null) {
            return task.repeatInOldForm(tasks, refusal)
                .thenCompose(it -> await(call, tasks, it, wait));
          }
          Submission.Accepted sent = new Submission.Accepted(watched.submitted(), task.warning());
          return watched.rest().isPresent()
              ? await(call, tasks, sent, watched.rest().get())
              : awaited(call, sent, sent.submitted().view());
        })
        .thenCompose(Function.identity());
  }

  private CompletionStage<Response> accepted(Call call, Submission.Accepted sent) {
    Tasks.Submitted submitted = sent.submitted();
    return submitted.existing()
        ? inliner.answer(call, 200, sent.warnIn(TaskJson.write(submitted.view())))
        : CompletableFuture.completedStage(
            JsonResponses.json(202, sent.warnIn(TaskJson.brief(submitted.view()))));
  }

  /**
   * Answers with 200 if the task ends in time, and otherwise with 202. A wait that fails is no
   * error, because the mesh has the task. A stale copy may show an earlier task with the id.
   */
  private CompletionStage<Response> await(
      Call call, Tasks tasks, Submission.Accepted sent, Duration wait) {
    call.audit().changed();
    TaskView accepted = sent.submitted().view();
    if (accepted.result().flatMap(LargeValue::referredBy).isEmpty()) {
      answerOnStop(call, () -> sent);
    }
    return tasks
        .await(accepted.id(), wait)
        .handle((view, failure) -> failure != null || view.stale() ? accepted : view)
        .thenCompose(view -> awaited(call, sent, view));
  }

  private static void answerOnStop(Call call, Supplier<Submission.Accepted> accepted) {
    call.exchange()
        .answerOnStop(() -> {
          Submission.Accepted sent = accepted.get();
          TaskView view = sent.submitted().view();
          return JsonResponses.json(statusOf(view), sent.warnIn(TaskJson.write(view)));
        });
  }

  private CompletionStage<Response> awaited(Call call, Submission.Accepted sent, TaskView view) {
    return inliner.answer(call, statusOf(view), sent.warnIn(TaskJson.write(view)));
  }

  private static int statusOf(TaskView awaited) {
    return awaited.status().terminal() ? 200 : 202;
  }

  private CompletionStage<Response> readOne(Call call) {
    return TaskJson.read(mesh, id(call), call.waitUpTo(settings.maxWait()))
        .thenCompose(json ->
            inliner
                .answer(call, 200, json)
                .thenApply(it -> JsonResponses.markStale(json.has("stale"), it)))
        .exceptionally(this::staleIfGone);
  }

  /** Marks a 410 from this peer's own copy, because the id may have a new task by now. */
  private Response staleIfGone(Throwable failure) {
    Problem problem = Problem.of(failure);
    if (problem.status() != 410 || !isReadOnly()) {
      throw problem;
    }
    return JsonResponses.markStale(true, JsonResponses.problem(problem));
  }

  private static CompletionStage<TaskView> find(Tasks tasks, String id, Optional<Duration> wait) {
    return wait.isPresent() ? tasks.await(id, wait.get()) : tasks.get(id);
  }

  private CompletionStage<Response> handler(String id) {
    return tasks()
        .get(id)
        .thenCompose(task ->
            task.status() == TaskStatus.RUNNING
                ? mesh.operate(it -> it.handlerOf(task.peer().orElseThrow(), id))
                : CompletableFuture.completedStage(RunningHandler.NONE))
        .thenApply(
            it -> JsonResponses.ok(Wire.write(new Answers.Handler(id, it.output(), it.stack()))));
  }

  /**
   * Answers with the tasks that {@code ids} names, in that order, once all have ended or the wait
   * is over. For an unknown id, the answer contains an error instead of a task.
   */
  private CompletionStage<Response> readSeveral(Call call) {
    Json.refuseUnknownParameters(call.query(), Set.of("ids", "wait"));
    List<String> ids = List.of(String.join(",", call.query().get("ids")).split(","));
    if (ids.size() > MAX_IDS) {
      throw Problem.invalid(
          "'ids' names %d tasks; ask for at most %d at a time".formatted(ids.size(), MAX_IDS));
    }
    ids.forEach(Task::checkId);
    Optional<Duration> wait = call.waitUpTo(settings.maxWait());
    Tasks tasks = tasks();
    boolean isBrief = wait.isEmpty() && call.prefersMinimal();
    return Stages.each(
            ids,
            id ->
                orError(
                    id,
                    reach
                        .readable(call.caller(), id)
                        .exceptionally(refusal -> {
                          throw asAbsent(call, id, refusal);
                        })
                        .thenCompose(own ->
                            isBrief ? BriefReads.glance(tasks, own) : find(tasks, own, wait))))
        .thenCompose(all -> {
          boolean isStale = isReadOnly() || all.stream().anyMatch(it -> it.has("stale"));
          return inliner
              .answer(call, 200, JsonNodeFactory.instance.arrayNode().addAll(all))
              .thenApply(it -> JsonResponses.markStale(isStale, it));
        });
  }

  /** Workers check their leases in one call, which a task that has gone must not fail. */
  private static Problem asAbsent(Call call, String id, Throwable refusal) {
    Problem problem = Problem.of(refusal);
    if (problem.status() != 403) {
      return problem;
    }
    call.audit().part("GET /v1/tasks/{id}", Audit.Kind.READ, id, problem);
    return new Problem(404, "not-found", problem.getMessage());
  }

  private static CompletionStage<JsonNode> orError(String id, CompletionStage<TaskView> found) {
    return found.handle((task, failure) -> {
      if (failure == null) {
        return TaskJson.write(task).without("history");
      }
      Problem problem = Problem.of(failure);
      if (problem.isAboutAbsence()) {
        return problem.json().put("id", id);
      }
      throw problem;
    });
  }

  private CompletionStage<Response> list(Call call) {
    return TaskListRoute.list(call, tasks(), mesh.now(), this::isReadOnly);
  }

  private CompletionStage<Response> answer(Call call, CompletionStage<TaskView> task) {
    return task.thenCompose(view -> inliner.answer(call, 200, TaskJson.write(view)));
  }

  private boolean isReadOnly() {
    return mesh.mode() == PeerMode.READ_ONLY;
  }

  private Tasks tasks() {
    return mesh.tasks();
  }
}
