package dev.mesh.http.workflows;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.Requests;
import dev.mesh.task.service.RunCalls;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The routes by which operators and workers say how long the ended tasks of a kind are kept, and by
 * which an export finds these tasks.
 */
public record RetentionRoutes(ServedPeer mesh) {
  public List<Route> routes() {
    return List.of(
        Route.get("/v1/retentions", this::list).scoped(ScopeRule.FILTERED),
        Route.get("/v1/ended-tasks", this::ends).taking("after", "kind").scoped(ScopeRule.FILTERED),
        Route.put("/v1/kinds/{kind}/retention", this::put).needing(Role.ADMIN),
        Route.delete("/v1/kinds/{kind}/retention", call -> set(call, Optional.empty()))
            .needing(Role.ADMIN),
        Route.post("/v1/work/kinds/{kind}", this::declare).scoped(ScopeRule.IN_HANDLER));
  }

  private CompletionStage<Response> list(Call call) {
    return answer(
        mesh.tasks()
            .retentions()
            .thenApply(all -> all.stream().filter(it -> call.owns(it.kind())).toList()));
  }

  /**
   * A team gets the tasks with its ids or of its kinds, and the deletions of the kinds that it owns
   * or may start.
   */
  private CompletionStage<Response> ends(Call call) {
    Set<String> kinds = new TreeSet<>(call.query().getOrDefault("kind", List.of()));
    return mesh.workLists()
        .ends(call.parameter("after"), kinds)
        .thenApply(all ->
            new Answers.Ends(
                all.tasks().stream()
                    .filter(it -> call.owns(it.id()) || call.owns(it.kind()))
                    .toList(),
                all.deleted().stream()
                    .filter(it ->
                        it.kind().map(kind -> call.owns(kind) || call.mayStart(kind)).orElse(true))
                    .toList(),
                all.cursor(),
                all.more()))
        .thenApply(page -> JsonResponses.ok(Wire.write(page)));
  }

  private CompletionStage<Response> put(Call call) {
    return set(
        call,
        Optional.of(
            retention(call).orElseThrow(() -> WireException.missing("retention", "\"7d\""))));
  }

  private CompletionStage<Response> set(Call call, Optional<Duration> retention) {
    return answer(mesh.tasks().setRetention(call.path("kind"), retention));
  }

  private CompletionStage<Response> declare(Call call) {
    String kind = call.path("kind");
    call.caller().scope().ifPresent(it -> it.checkClaim(kind));
    KindRetention rule =
        retention(call)
            .map(it -> new KindRetention(kind, KindRetention.Source.CODE, checkedMillis(it)))
            .orElse(
                new KindRetention(kind, KindRetention.Source.TYPED, KindRetention.TYPED_MILLIS));
    return ((RunCalls) mesh.values())
        .storeRetention(rule)
        .thenApply(done -> JsonResponses.ok(JsonResponses.object()));
  }

  private static long checkedMillis(Duration retention) {
    long millis = TimeUnit.MILLISECONDS.convert(retention);
    if (millis < KindRetention.MIN_MILLIS || millis > KindRetention.MAX_MILLIS) {
      throw Problem.invalid("retention %s is not in 1s to 3650d".formatted(retention));
    }
    return millis;
  }

  private static Optional<Duration> retention(Call call) {
    JsonNode json = call.json();
    if (!json.isObject() && !json.isMissingNode()) {
      throw Problem.invalid(
          "the body is %s; send an object like {\"retention\":\"7d\"}"
              .formatted(JsonFields.brief(json)));
    }
    return Wire.parse("a retention", json, Requests.Retention.class).retention();
  }

  private static CompletionStage<Response> answer(CompletionStage<List<RetentionRule>> rules) {
    return rules.thenApply(all -> JsonResponses.ok(Wire.write(new Answers.Retentions(all))));
  }
}
