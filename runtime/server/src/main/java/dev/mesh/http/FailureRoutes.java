package dev.mesh.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.alerts.GroupRetry;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Tasks;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The routes below {@code /v1/failures}: list failed tasks by their errors, and retry a group. */
final class FailureRoutes {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

  /** The time of the first call in milliseconds, and the place in the list of failed tasks. */
  private static final Pattern CURSOR = Pattern.compile("(\\d{1,14})~(.+)");

  private final ServedPeer mesh;

  FailureRoutes(ServedPeer mesh) {
    this.mesh = mesh;
  }

  List<Route> routes() {
    return List.of(
        Route.get("/v1/failures", this::list).scoped(ScopeRule.FILTERED),
        Route.post("/v1/failures/{id}/retry", this::retry)
            .taking("after")
            .scoped(ScopeRule.FILTERED));
  }

  private CompletionStage<Response> list(Call call) {
    return mesh.failures(call.sight()).thenApply(report -> JsonResponses.ok(Wire.write(report)));
  }

  private CompletionStage<Response> retry(Call call) {
    String id = call.path("id");
    if (!ID.matcher(id).matches()) {
      throw Problem.invalid(
          "'%.60s' is not the id of an error; take one from GET /v1/failures".formatted(id));
    }
    Optional<Matcher> cursor = call.parameter("after").map(FailureRoutes::cursor);
    long until =
        cursor
            .map(it -> Long.parseLong(it.group(1)))
            .orElseGet(() -> mesh.now().toEpochMilli() + 1);
    Tasks tasks = mesh.tasks();
    return GroupRetry.run(
            call.caller().callsTo(tasks),
            call.sight(),
            (task, kind) -> call.caller().scope().map(it -> it.mayChange(task, kind)).orElse(true),
            id,
            Instant.ofEpochMilli(until),
            cursor.map(it -> it.group(2)))
        .thenApply(outcome -> JsonResponses.ok(json(outcome, until)));
  }

  private static Matcher cursor(String text) {
    Matcher cursor = CURSOR.matcher(text);
    if (!cursor.matches()) {
      throw Problem.invalid(
          "'%.60s' is no cursor of a retry; use the field 'next' of the previous answer"
              .formatted(text));
    }
    return cursor;
  }

  private static ObjectNode json(GroupRetry.Outcome outcome, long until) {
    ObjectNode json = Wire.write(outcome);
    outcome.next().ifPresent(place -> json.put("next", until + "~" + place));
    return json;
  }
}
