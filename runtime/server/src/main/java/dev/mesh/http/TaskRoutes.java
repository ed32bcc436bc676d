package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.mesh.events.PeerMode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.ExtraFields;
import dev.mesh.http.json.TaskJson;
import dev.mesh.persistence.Stages;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.RequestEntity;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * The routes below {@code /v1/tasks}: submit, read, list, cancel, retry and signal tasks. {@link
 * TaskJson} defines the JSON form of a task, and {@link TaskLines} handles the submission of many
 * tasks in one request.
 */
final class TaskRoutes extends AllDirectives {
  private static final ContentType NDJSON = ContentTypes.parse("application/x-ndjson");
  private static final int MAX_IDS = 100;
  private static final String DEFAULT_LIMIT = "100";

  private final MeshApi mesh;
  private final HttpSettings settings;
  private final ActorSystem system;

  TaskRoutes(MeshApi mesh, HttpSettings settings, ActorSystem system) {
    this.mesh = mesh;
    this.settings = settings;
    this.system = system;
  }

  Route route() {
    return concat(
        pathEnd(() -> concat(post(() -> extractRequest(this::submit)), get(this::list))),
        path(
            PathMatchers.segment(),
            id ->
                concat(
                    get(() -> parameterMap(query -> readOne(id, query))),
                    delete(() -> change(id, Tasks::cancel)))),
        path(
            PathMatchers.segment().slash("handler"),
            id -> get(() -> answer(() -> handler(Task.checkId(id))))),
        path(PathMatchers.segment().slash("retry"), id -> post(() -> change(id, Tasks::retry))),
        path(
            PathMatchers.segment().slash("signals").slash(PathMatchers.segment()),
            (id, name) -> post(() -> extractRequest(request -> signal(id, name, request)))));
  }

  private Route submit(HttpRequest request) {
    String type = request.entity().getContentType().mediaType().toString();
    return answer(
        () ->
            switch (type) {
              case "application/x-ndjson" -> submitLines(request);
              case "application/json" -> submitOne(request);
              default ->
                  throw new Problem(
                      415,
                      "content-type",
                      ("the content type '%s' is not supported; send application/json for one task,"
                              + " or application/x-ndjson for one task on each line")
                          .formatted(type));
            });
  }

  /**
   * Submits the tasks of an NDJSON body. A body that fits into one batch is read completely before
   * the response begins. For a longer body, the response begins while the body is still arriving;
   * Pekko closes such a connection afterwards.
   */
  private CompletionStage<HttpResponse> submitLines(HttpRequest request) {
    RequestEntity entity = request.entity();
    Source<ByteString, ?> answers =
        entity.withoutSizeLimit().getDataBytes().via(new TaskLines(tasks(), settings).flow());
    OptionalLong length = entity.getContentLengthOption();
    if (length.isPresent() && length.getAsLong() <= settings.batchBytes()) {
      return answers
          .runFold(ByteString.emptyByteString(), ByteString::concat, system)
          .thenApply(all -> HttpResponse.create().withEntity(HttpEntities.create(NDJSON, all)));
    }
    return CompletableFuture.completedFuture(
        HttpResponse.create().withEntity(HttpEntities.create(NDJSON, answers)));
  }

  private CompletionStage<HttpResponse> submitOne(HttpRequest request) {
    Tasks tasks = tasks();
    return new BodyReader(settings.maxBody(), system)
        .read(request)
        .thenApply(body -> ExtraFields.parse(body.toArray()))
        .thenCompose(
            sent ->
                tasks.enqueue(traced(sent.task(), request)).thenApply(it -> accepted(sent, it)));
  }

  private static HttpResponse accepted(ExtraFields.Submission sent, Tasks.Submitted submitted) {
    return submitted.existing()
        ? JsonResponses.json(200, sent.warnIn(TaskJson.write(submitted.view())))
        : JsonResponses.json(202, sent.warnIn(TaskJson.brief(submitted.view())));
  }

  /**
   * Copies the request's {@code traceparent} header to the task, unless the task already has a
   * trace parent. Ignores an invalid header, as W3C Trace Context requires.
   */
  private static Task traced(Task task, HttpRequest request) {
    return task.relations()
        .traceparent()
        .or(() -> request.getHeader("traceparent").map(HttpHeader::value))
        .filter(Task::isTraceparent)
        .map(task::traceparent)
        .orElse(task);
  }

  private Route readOne(String id, Map<String, String> query) {
    return answer(
        () -> {
          Json.refuseUnknownParameters(query, Set.of("wait"));
          Task.checkId(id);
          Optional<Duration> wait = Json.waitOf(query, settings.maxWait());
          return find(tasks(), id, wait)
              .thenApply(
                  view ->
                      JsonResponses.markStale(
                          view.stale(), JsonResponses.json(200, TaskJson.write(view))));
        });
  }

  private static CompletionStage<TaskView> find(Tasks tasks, String id, Optional<Duration> wait) {
    return wait.isPresent() ? tasks.await(id, wait.get()) : tasks.get(id);
  }

  private CompletionStage<HttpResponse> handler(String id) {
    OperationsApi operations = mesh.operations().orElseThrow(() -> Problem.starting(mesh.health()));
    return tasks()
        .get(id)
        .thenCompose(
            task ->
                task.status() == TaskStatus.RUNNING
                    ? operations.handlerOf(task.peer().orElseThrow(), id)
                    : CompletableFuture.completedStage(RunningHandler.NONE))
        .thenApply(
            handler ->
                JsonResponses.json(
                    200,
                    JsonResponses.object()
                        .put("id", id)
                        .put("output", handler.output())
                        .putPOJO("stack", handler.stack())));
  }

  private Route list() {
    return parameterMap(query -> query.containsKey("ids") ? readSeveral(query) : list(query));
  }

  /**
   * Answers with the tasks that {@code ids} names, in that order, once all have ended or the wait
   * is over. For an unknown id, the answer contains an error instead of a task.
   */
  private Route readSeveral(Map<String, String> query) {
    return answer(
        () -> {
          Json.refuseUnknownParameters(query, Set.of("ids", "wait"));
          List<String> ids = List.of(query.get("ids").split(","));
          if (ids.size() > MAX_IDS) {
            throw Problem.invalid(
                "'ids' names %d tasks; ask for at most %d at a time"
                    .formatted(ids.size(), MAX_IDS));
          }
          ids.forEach(Task::checkId);
          Optional<Duration> wait = Json.waitOf(query, settings.maxWait());
          Tasks tasks = tasks();
          return Stages.each(ids, id -> findOrError(tasks, id, wait))
              .thenApply(
                  answers -> {
                    ArrayNode json = JsonNodeFactory.instance.arrayNode().addAll(answers);
                    return JsonResponses.markStale(isReadOnly(), JsonResponses.json(200, json));
                  });
        });
  }

  private static CompletionStage<JsonNode> findOrError(
      Tasks tasks, String id, Optional<Duration> wait) {
    return find(tasks, id, wait)
        .handle(
            (task, failure) -> {
              if (failure == null) {
                return TaskJson.write(task).without("history");
              }
              Problem problem = Problem.of(failure);
              if (problem.status() == 404 || problem.status() == 410) {
                return problem.json().put("id", id);
              }
              throw problem;
            });
  }

  private Route list(Map<String, String> query) {
    return answer(
        () -> {
          Json.refuseUnknownParameters(query, Set.of("status", "limit", "after", "group", "ids"));
          Tasks.Query wanted =
              new Tasks.Query(
                  Optional.ofNullable(query.get("status")).map(TaskStatus::parse),
                  limit(query.getOrDefault("limit", DEFAULT_LIMIT)),
                  Optional.ofNullable(query.get("after")).map(Task::checkId),
                  Optional.ofNullable(query.get("group")).map(Task::checkGroup));
          return tasks().list(wanted).thenApply(this::write);
        });
  }

  private HttpResponse write(List<TaskView> views) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    views.forEach(view -> json.add(TaskJson.write(view).without("history")));
    boolean stale = isReadOnly() || views.stream().anyMatch(TaskView::stale);
    return JsonResponses.markStale(stale, JsonResponses.json(200, json));
  }

  private Route change(String id, BiFunction<Tasks, String, CompletionStage<TaskView>> change) {
    return answer(
        () ->
            change
                .apply(tasks(), Task.checkId(id))
                .thenApply(view -> JsonResponses.json(200, TaskJson.write(view))));
  }

  private Route signal(String id, String name, HttpRequest request) {
    return answer(
        () ->
            new BodyReader(settings.maxBody(), system)
                .read(request)
                .thenCompose(value -> tasks().signal(id, name, value.toArray()))
                .thenApply(view -> JsonResponses.json(200, TaskJson.write(view))));
  }

  private boolean isReadOnly() {
    return mesh.health().mode() == PeerMode.READ_ONLY;
  }

  private Tasks tasks() {
    return mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health()));
  }

  private static int limit(String text) {
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw Problem.invalid(
          "'limit' must be a whole number from 1 to %d, not \"%s\""
              .formatted(Tasks.MAX_LIST, text));
    }
  }

  private Route answer(Supplier<CompletionStage<HttpResponse>> call) {
    return completeWithFuture(JsonResponses.of(call));
  }
}
