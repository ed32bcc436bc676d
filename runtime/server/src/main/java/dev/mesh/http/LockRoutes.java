package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.lock.Locks;
import dev.mesh.protocols.locks.Claim;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * The routes below {@code /v1/sessions} and {@code /v1/locks}: a program opens a session, renews
 * it, and acquires locks under that session.
 */
final class LockRoutes {

  private final ServedPeer mesh;
  private final HttpSettings settings;

  LockRoutes(ServedPeer mesh, HttpSettings settings) {
    this.mesh = mesh;
    this.settings = settings;
  }

  List<Route> routes() {
    return List.of(
        Route.post("/v1/sessions", answer(201, (locks, call) -> open(locks, call.json()))),
        Route.put(
            "/v1/sessions/{id}",
            answer(
                200,
                (locks, call) ->
                    locks.renew(call.path("id")).thenApply(done -> session(call.path("id"))))),
        Route.delete(
            "/v1/sessions/{id}",
            answer(
                200,
                (locks, call) ->
                    locks.close(call.path("id")).thenApply(done -> session(call.path("id"))))),
        Route.get(
            "/v1/locks", answer(200, (locks, call) -> locks.list().thenApply(LockRoutes::write))),
        Route.get("/v1/locks/{name}", answer(200, (locks, call) -> find(locks, call.path("name")))),
        Route.post(
            "/v1/locks/{name}",
            answer(200, (locks, call) -> acquire(locks, call.path("name"), call.json()))),
        Route.delete("/v1/locks/{name}", answer(200, LockRoutes::release))
            .taking("session", "token"));
  }

  private CompletionStage<JsonNode> open(Locks locks, JsonNode json) {
    if (!json.isObject() && !json.isMissingNode() && !json.isNull()) {
      throw Problem.invalid(
          "a session is an object like {\"timeout\":\"20s\"}, not " + JsonFields.brief(json));
    }
    Json.refuseUnknownFields("a session", json, Set.of("timeout", "owner"));
    Duration timeout = JsonFields.duration(json, "timeout").orElse(locks.defaultTimeout());
    return locks
        .open(JsonFields.text(json, "owner").orElse(""), timeout)
        .thenApply(id -> session(id).put("timeout", timeout.toString()));
  }

  private static ObjectNode session(String id) {
    return JsonNodeFactory.instance.objectNode().put("id", id);
  }

  private CompletionStage<JsonNode> acquire(Locks locks, String name, JsonNode json) {
    Json.refuseUnknownFields("a lock", json, Set.of("session", "mode", "permits", "wait"));
    return locks
        .acquire(
            JsonFields.text(json, "session").orElseThrow(LockRoutes::noSession),
            name,
            permits(json),
            Json.waitOf(JsonFields.text(json, "wait"), settings.maxWait()).orElse(Duration.ZERO))
        .thenApply(
            token -> JsonNodeFactory.instance.objectNode().put("name", name).put("token", token));
  }

  private static CompletionStage<JsonNode> find(Locks locks, String name) {
    LockView free = new LockView(name, Permits.EXCLUSIVE.all(), List.of(), List.of(), Map.of());
    return locks.find(name).thenApply(found -> write(found.orElse(free)));
  }

  private static Problem noSession() {
    return Problem.invalid("'session' is missing; POST /v1/sessions opens one");
  }

  private static Permits permits(JsonNode json) {
    Optional<Integer> permits = JsonFields.integer(json, "permits");
    String mode = JsonFields.text(json, "mode").orElse("exclusive");
    Permits ofMode =
        switch (mode) {
          case "exclusive" -> Permits.EXCLUSIVE;
          case "shared" -> Permits.ONE_READER;
          default ->
              throw Problem.invalid(
                  "'mode' must be exclusive or shared, not \"%s\"".formatted(mode));
        };
    try {
      return permits.map(Permits::oneOf).orElse(ofMode);
    } catch (IllegalArgumentException e) {
      throw Problem.invalid("'permits' is " + e.getMessage());
    }
  }

  private static CompletionStage<JsonNode> release(Locks locks, Call call) {
    String name = call.path("name");
    String session = call.parameter("session").orElseThrow(LockRoutes::noSession);
    return locks
        .release(session, name, call.number("token", 0, Long.MAX_VALUE).orElse(0L))
        .thenApply(done -> JsonNodeFactory.instance.objectNode().put("name", name));
  }

  private Route.Handler answer(
      int status, BiFunction<Locks, Call, CompletionStage<? extends JsonNode>> action) {
    return call ->
        action
            .apply(running(), call)
            .thenApply(json -> JsonResponses.json(status, call.caller().hideSessions(json)));
  }

  private Locks running() {
    return mesh.locks();
  }

  private static ArrayNode write(List<LockView> locks) {
    ArrayNode json = JsonNodeFactory.instance.arrayNode();
    locks.forEach(lock -> json.add(write(lock)));
    return json;
  }

  private static ObjectNode write(LockView lock) {
    ObjectNode json = JsonResponses.object().put("name", lock.name());
    if (!Permits.isForReaders(lock.permits())) {
      json.put("permits", lock.permits());
    }
    ArrayNode holders = json.putArray("holders");
    lock.holders().forEach(it -> write(it, lock, holders.addObject()).put("token", it.token()));
    ArrayNode waiting = json.putArray("waiting");
    lock.waiting().forEach(it -> write(it, lock, waiting.addObject()));
    if (lock.moreHolders() > 0) {
      json.put("moreHolders", lock.moreHolders());
    }
    if (lock.moreWaiting() > 0) {
      json.put("moreWaiting", lock.moreWaiting());
    }
    return json;
  }

  private static ObjectNode write(Claim claim, LockView lock, ObjectNode json) {
    if (Permits.isForReaders(lock.permits())) {
      json.put("mode", claim.permits() == 1 ? "shared" : "exclusive");
    }
    return json.put("session", claim.session())
        .put("owner", lock.owners().get(claim.session()))
        .put("since", Instant.ofEpochMilli(claim.at()).toString());
  }
}
