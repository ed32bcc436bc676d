package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import dev.mesh.task.schedule.ScheduleStatus;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.wire.JsonFields;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The routes below {@code /v1/schedules}: list, read, put, pause, run and remove schedules. */
final class ScheduleRoutes {
  private static final Set<String> FIELDS = Set.of("when", "zone", "missed", "overlap", "task");

  private final ServedPeer mesh;

  ScheduleRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/schedules", this::list).taking("after", "limit"),
        Route.get("/v1/schedules/{name}", call -> get(call.path("name"))),
        Route.put("/v1/schedules/{name}", call -> put(call.path("name"), call.json())),
        Route.delete("/v1/schedules/{name}", call -> remove(call.path("name"))),
        Route.post("/v1/schedules/{name}/pause", call -> ok(schedules().pause(call.path("name")))),
        Route.post(
            "/v1/schedules/{name}/resume", call -> ok(schedules().resume(call.path("name")))),
        Route.post("/v1/schedules/{name}/run", call -> run(call.path("name"))));
  }

  private CompletionStage<Response> list(Call call) {
    int limit =
        call.number("limit", 1, Schedules.MAX_PAGE).map(Long::intValue).orElse(Schedules.MAX_PAGE);
    return schedules().page(call.parameter("after"), limit).thenApply(page -> write(page, limit));
  }

  private CompletionStage<Response> get(String name) {
    return ok(schedules().status(name).thenApply(found -> found.orElseThrow(() -> none(name))));
  }

  private static CompletionStage<Response> ok(CompletionStage<ScheduleStatus> status) {
    return status.thenApply(ScheduleRoutes::write).thenApply(JsonResponses::ok);
  }

  private CompletionStage<Response> put(String name, JsonNode json) {
    Schedule schedule = read(name, json);
    ObjectNode answer = object(name);
    // Earlier releases accept an id, so it is not refused.
    if (json.path("task").hasNonNull("id")) {
      answer.put(
          "warning",
          "the task's id '%s' is ignored, because each run gets the id %s:TIME; leave it out"
              .formatted(schedule.task().id(), name));
    }
    return schedules()
        .put(schedule)
        .thenApply(next -> JsonResponses.ok(answer.put("next", next.toString())));
  }

  private CompletionStage<Response> run(String name) {
    return schedules()
        .runNow(name)
        .thenApply(task -> JsonResponses.ok(object(name).put("task", task)));
  }

  private CompletionStage<Response> remove(String name) {
    return schedules().remove(name).thenApply(removed -> JsonResponses.ok(gone(name, removed)));
  }

  private Schedule read(String name, JsonNode json) {
    Json.refuseUnknownFields("a schedule", json, FIELDS);
    String when = JsonFields.text(json, "when").orElseThrow(() -> missing("when", "\"0 3 * * *\""));
    if (!(json.path("task") instanceof ObjectNode task)) {
      throw missing("task", "{\"kind\":\"echo\"}");
    }
    // A schedule keeps only the time until the deadline, which it measures by this machine's clock.
    Schedule schedule = Schedule.of(name, when, TaskJson.parse(task, Instant.now()));
    return schedule
        .zone(JsonFields.text(json, "zone").map(ScheduleRoutes::zone).orElse(schedule.zone()))
        .missed(choice(json, "missed", Missed.values()).orElse(schedule.missed()))
        .overlap(choice(json, "overlap", Overlap.values()).orElse(schedule.overlap()));
  }

  private static Problem missing(String field, String example) {
    return Problem.invalid("'%s' is missing; add it, like %s".formatted(field, example));
  }

  private static ZoneId zone(String text) {
    try {
      return ZoneId.of(text);
    } catch (DateTimeException e) {
      throw Problem.invalid(
          "'zone' must be a time zone like Europe/Berlin or UTC, not \"%s\"".formatted(text));
    }
  }

  private static <T extends Enum<T>> Optional<T> choice(JsonNode json, String name, T[] values) {
    Optional<String> text = JsonFields.text(json, name);
    Optional<T> found = text.flatMap(it -> Optional.ofNullable(find(it, values)));
    if (text.isPresent() && found.isEmpty()) {
      List<String> known = List.of(values).stream().map(ScheduleRoutes::text).toList();
      throw Problem.invalid(
          "'%s' must be one of %s, not \"%s\"".formatted(name, known, text.get()));
    }
    return found;
  }

  private static <T extends Enum<T>> T find(String text, T[] values) {
    for (T value : values) {
      if (text(value).equals(text)) {
        return value;
      }
    }
    return null;
  }

  private static String text(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private static JsonNode gone(String name, boolean removed) {
    if (!removed) {
      throw none(name);
    }
    return object(name).put("removed", true);
  }

  private static Problem none(String name) {
    return new Problem(404, "not-found", "there is no schedule '%s'".formatted(name));
  }

  private static ObjectNode object(String name) {
    return JsonNodeFactory.instance.objectNode().put("name", name);
  }

  private static Response write(Schedules.Page page, int limit) {
    List<ScheduleStatus> schedules = page.schedules();
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    schedules.forEach(schedule -> json.add(write(schedule)));
    if (!page.more()) {
      return JsonResponses.ok(json);
    }
    String last = schedules.get(schedules.size() - 1).schedule().name();
    return JsonResponses.withNextPage(
        JsonResponses.ok(json), "/v1/schedules?after=%s&limit=%s".formatted(last, limit));
  }

  private static JsonNode write(ScheduleStatus status) {
    Schedule schedule = status.schedule();
    ObjectNode json = object(schedule.name()).put("when", schedule.when());
    json.put("zone", schedule.zone().getId());
    status.next().ifPresent(next -> json.put("next", next.toString()));
    json.put("missed", text(schedule.missed())).put("overlap", text(schedule.overlap()));
    json.put("paused", status.paused());
    ObjectNode task = json.putObject("task").put("kind", schedule.task().kind());
    Json.putBytes(task, "payload", schedule.task().payload());
    ArrayNode runs = json.putArray("runs");
    status.runs().forEach(run -> write(run, runs.addObject()));
    return json;
  }

  private static void write(ScheduleStatus.Run run, ObjectNode json) {
    json.put("time", run.time().toString()).put("outcome", text(run.outcome()));
    run.task().ifPresent(task -> json.put("task", task));
    run.error().ifPresent(error -> json.put("error", error));
  }

  private Schedules schedules() {
    return mesh.schedules();
  }
}
