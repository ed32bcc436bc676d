package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.route.Route;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import dev.mesh.task.schedule.Schedules;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The routes below {@code /v1/schedules}: list, read, put and remove schedules. */
final class ScheduleRoutes {
  private static final Set<String> FIELDS = Set.of("when", "zone", "missed", "overlap", "task");

  private final MeshApi mesh;

  ScheduleRoutes(MeshApi mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get(
            "/v1/schedules",
            call -> schedules().list().thenApply(all -> JsonResponses.ok(write(all)))),
        Route.get("/v1/schedules/{name}", call -> get(call.path("name"))),
        Route.put("/v1/schedules/{name}", call -> put(call.path("name"), call.json())),
        Route.delete("/v1/schedules/{name}", call -> remove(call.path("name"))));
  }

  private CompletionStage<Response> get(String name) {
    return schedules().get(name).thenApply(found -> JsonResponses.ok(found(name, found)));
  }

  private CompletionStage<Response> put(String name, JsonNode json) {
    return schedules()
        .put(read(name, json))
        .thenApply(next -> JsonResponses.ok(object(name).put("next", next.toString())));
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
    Schedule schedule = Schedule.of(name, when, TaskJson.parse(task, mesh.now()));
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

  private static JsonNode found(String name, Optional<Schedule> found) {
    return found.map(ScheduleRoutes::write).orElseThrow(() -> none(name));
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

  private static ArrayNode write(List<Schedule> schedules) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    schedules.forEach(schedule -> json.add(write(schedule)));
    return json;
  }

  private static JsonNode write(Schedule schedule) {
    ObjectNode json = object(schedule.name()).put("when", schedule.when());
    json.put("zone", schedule.zone().getId());
    schedule.next(Instant.now()).ifPresent(next -> json.put("next", next.toString()));
    json.put("missed", text(schedule.missed())).put("overlap", text(schedule.overlap()));
    ObjectNode task = json.putObject("task").put("kind", schedule.task().kind());
    Json.putBytes(task, "payload", schedule.task().payload());
    return json;
  }

  private Schedules schedules() {
    return new Schedules(
        mesh.tasks().orElseThrow(() -> Problem.starting(mesh.health())),
        mesh.memory(Schedules.NAMESPACE).orElseThrow(() -> Problem.starting(mesh.health())));
  }
}
