package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.RemoteSchedules;
import dev.mesh.http.access.Scope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.schedule.Schedule.Missed;
import dev.mesh.task.schedule.Schedule.Overlap;
import dev.mesh.task.schedule.ScheduleStatus;
import dev.mesh.task.schedule.Schedules;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The routes below {@code /v1/schedules}: list, read, put, pause, run, backfill and remove. */
final class ScheduleRoutes {
  private final ServedPeer mesh;
  private final Admission admission;

  ScheduleRoutes(ServedPeer mesh, Admission admission) {
    this.mesh = mesh;
    this.admission = admission;
  }

  List<Route> routes() {
    Route list =
        Route.get("/v1/schedules", this::list)
            .taking("after", "limit")
            .with(Route.Trait.OWN_PARAMETERS)
            .scoped(ScopeRule.FILTERED);
    Stream<Route> byName =
        Stream.of(
            Route.get("/v1/schedules/{name}", call -> get(call.path("name"))),
            Route.put("/v1/schedules/{name}", this::put)
                .taking(NewTask.TAGGED, NewTask.WITH_HEADERS),
            Route.delete("/v1/schedules/{name}", call -> remove(call.path("name"))),
            Route.post(
                "/v1/schedules/{name}/pause",
                call -> ok(mesh.schedules().pause(call.path("name")))),
            Route.post(
                "/v1/schedules/{name}/resume",
                call -> ok(mesh.schedules().resume(call.path("name")))),
            Route.post("/v1/schedules/{name}/backfill", this::backfill),
            Route.post("/v1/schedules/{name}/run", call -> run(call.path("name"))));
    ScopeRule owned = ScopeRule.owning("name", "the schedule");
    return Stream.concat(Stream.of(list), byName.map(it -> it.scoped(owned))).toList();
  }

  private CompletionStage<Response> list(Call call) {
    int limit =
        call.number("limit", 1, Schedules.MAX_PAGE).map(Long::intValue).orElse(Schedules.MAX_PAGE);
    return page(mesh, call.caller().scope(), call.parameter("after"), limit)
        .thenApply(page -> write(page, limit));
  }

  /** Reads a page of the schedules that a scope owns. These follow its prefix without a gap. */
  static CompletionStage<Schedules.Page> page(
      ServedPeer mesh, Optional<Scope> scope, Optional<String> after, int limit) {
    if (scope.isEmpty()) {
      return mesh.schedules().page(after, limit);
    }
    String prefix = scope.get().prefix();
    return mesh.schedules()
        .page(Optional.of(after.filter(it -> it.compareTo(prefix) > 0).orElse(prefix)), limit)
        .thenApply(page -> {
          List<ScheduleStatus> own =
              page.schedules().stream()
                  .filter(it -> scope.get().owns(it.schedule().name()))
                  .toList();
          return new Schedules.Page(own, page.more() && own.size() == page.schedules().size());
        });
  }

  private CompletionStage<Response> get(String name) {
    return ok(
        mesh.schedules().status(name).thenApply(found -> found.orElseThrow(() -> none(name))));
  }

  private static CompletionStage<Response> ok(CompletionStage<ScheduleStatus> status) {
    return status.thenApply(it -> JsonResponses.ok(Wire.write(stateOf(it))));
  }

  private CompletionStage<Response> put(Call call) {
    String name = call.path("name");
    RemoteSchedules.Request asked =
        Wire.parse("a schedule", call.json(), RemoteSchedules.Request.class);
    // A schedule keeps only the time until the deadline, which it measures by this machine's clock.
    Task task = NewTask.parse(asked.task(), Instant.now());
    // Earlier releases accept an id, so it is not refused.
    Optional<String> warning =
        JsonFields.text(asked.task(), "id")
            .map(id ->
                "the task's id '%s' is ignored, because each run gets the id %s:TIME; leave it out"
                    .formatted(id, name));
    return admit(call, name, task)
        .thenApply(admitted -> read(name, asked, admitted))
        .thenCompose(
            it -> asked.paused() ? mesh.schedules().putPaused(it) : mesh.schedules().put(it))
        .thenApply(
            next -> JsonResponses.ok(Wire.write(new RemoteSchedules.Stored(name, warning, next))));
  }

  /** Checks the task of a schedule, whose runs need no token. Their ids begin with the name. */
  private CompletionStage<Task> admit(Call call, String name, Task task) {
    return admission.admit(call.caller(), call.caller().scope().isPresent() ? task.id(name) : task);
  }

  private CompletionStage<Response> run(String name) {
    return mesh.schedules()
        .runNow(name)
        .thenApply(task -> JsonResponses.ok(Wire.write(new RemoteSchedules.Started(name, task))));
  }

  private CompletionStage<Response> backfill(Call call) {
    String name = call.path("name");
    RemoteSchedules.Backfill asked =
        Wire.parse("a backfill", call.json(), RemoteSchedules.Backfill.class);
    return mesh.schedules()
        .status(name)
        .thenCompose(
            found -> admit(call, name, found.orElseThrow(() -> none(name)).schedule().task()))
        .thenCompose(admitted ->
            mesh.schedules().backfill(name, asked.from(), asked.to(), asked.allowOverlap()))
        .thenApply(ids -> JsonResponses.ok(Wire.write(new RemoteSchedules.Backfilled(name, ids))));
  }

  private CompletionStage<Response> remove(String name) {
    return mesh.schedules()
        .remove(name)
        .thenApply(removed -> JsonResponses.ok(gone(name, removed)));
  }

  private static Schedule read(String name, RemoteSchedules.Request asked, Task task) {
    Schedule schedule = Schedule.of(name, asked.when(), task);
    return schedule
        .zone(asked.zone().map(ScheduleRoutes::zone).orElse(schedule.zone()))
        .missed(
            asked
                .missed()
                .map(it -> choice("missed", it, Missed.values()))
                .orElse(schedule.missed()))
        .overlap(
            asked
                .overlap()
                .map(it -> choice("overlap", it, Overlap.values()))
                .orElse(schedule.overlap()));
  }

  private static ZoneId zone(String text) {
    try {
      return ZoneId.of(text);
    } catch (DateTimeException e) {
      throw Problem.invalid(
          "'zone' must be a time zone like Europe/Berlin or UTC, not \"%s\"".formatted(text));
    }
  }

  private static <T extends Enum<T>> T choice(String name, String text, T[] values) {
    List<String> known = Stream.of(values).map(it -> it.name().toLowerCase(Locale.ROOT)).toList();
    if (!known.contains(text)) {
      throw Problem.invalid("'%s' must be one of %s, not \"%s\"".formatted(name, known, text));
    }
    return values[known.indexOf(text)];
  }

  private static JsonNode gone(String name, boolean removed) {
    if (!removed) {
      throw none(name);
    }
    return JsonResponses.object().put("name", name).put("removed", true);
  }

  private static Problem none(String name) {
    return new Problem(404, "not-found", "there is no schedule '%s'".formatted(name));
  }

  private static Response write(Schedules.Page page, int limit) {
    List<ScheduleStatus> schedules = page.schedules();
    ArrayNode json = Wire.write(schedules.stream().map(ScheduleRoutes::stateOf).toList());
    if (!page.more()) {
      return JsonResponses.ok(json);
    }
    String last = schedules.get(schedules.size() - 1).schedule().name();
    return JsonResponses.withNextPage(
        JsonResponses.ok(json), "/v1/schedules?after=%s&limit=%s".formatted(last, limit));
  }

  private static RemoteSchedules.State stateOf(ScheduleStatus status) {
    Schedule schedule = status.schedule();
    return new RemoteSchedules.State(
        schedule.name(),
        schedule.when(),
        schedule.zone().getId(),
        status.next(),
        RemoteSchedule.Missed.valueOf(schedule.missed().name()),
        RemoteSchedule.Overlap.valueOf(schedule.overlap().name()),
        status.paused(),
        new RemoteSchedules.State.Job(schedule.task().kind(), schedule.task().payload()),
        status.runs().stream().map(ScheduleRoutes::runOf).toList());
  }

  private static RemoteSchedules.Run runOf(ScheduleStatus.Run run) {
    RemoteSchedules.Outcome outcome = RemoteSchedules.Outcome.valueOf(run.outcome().name());
    return new RemoteSchedules.Run(run.time(), outcome, run.task(), run.error());
  }
}
