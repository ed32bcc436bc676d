package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonFields;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.lock.Locks;
import dev.mesh.protocols.locks.Claim;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.util.ByteString;

/**
 * The routes below {@code /v1/sessions} and {@code /v1/locks}: a program opens a session, renews
 * it, and acquires locks under that session.
 */
final class LockRoutes extends AllDirectives {

  private final MeshApi mesh;
  private final HttpSettings settings;
  private final BodyReader bodies;

  LockRoutes(MeshApi mesh, HttpSettings settings, BodyReader bodies) {
    this.mesh = mesh;
    this.settings = settings;
    this.bodies = bodies;
  }

  Route sessions() {
    return concat(
        pathEnd(() -> post(() -> answer(201, this::open))),
        path(
            PathMatchers.segment(),
            id ->
                concat(
                    put(
                        () ->
                            answer(200, (it, body) -> it.renew(id).thenApply(done -> session(id)))),
                    delete(
                        () ->
                            answer(
                                200, (it, body) -> it.close(id).thenApply(done -> session(id)))))));
  }

  private CompletionStage<JsonNode> open(Locks locks, ByteString body) {
    JsonNode json = Json.readTree(body.toArray());
    Json.refuseUnknownFields("a session", json, Set.of("timeout", "owner"));
    Duration timeout = JsonFields.duration(json, "timeout").orElse(locks.defaultTimeout());
    return locks
        .open(JsonFields.text(json, "owner").orElse(""), timeout)
        .thenApply(id -> session(id).put("timeout", timeout.toString()));
  }

  private static ObjectNode session(String id) {
    return JsonNodeFactory.instance.objectNode().put("id", id);
  }

  Route locks() {
    return concat(
        pathEnd(() -> get(() -> answer(200, (it, body) -> it.list().thenApply(LockRoutes::write)))),
        path(
            PathMatchers.segment(),
            name ->
                concat(
                    get(() -> answer(200, (it, body) -> find(it, name))),
                    post(() -> answer(200, (it, body) -> acquire(it, name, body))),
                    delete(() -> parameterMap(query -> release(name, query))))));
  }

  private CompletionStage<JsonNode> acquire(Locks locks, String name, ByteString body) {
    JsonNode json = Json.readTree(body.toArray());
    Json.refuseUnknownFields("a lock", json, Set.of("session", "mode", "permits", "wait"));
    return locks
        .acquire(
            JsonFields.text(json, "session").orElseThrow(LockRoutes::noSession),
            name,
            permits(json),
            JsonFields.waitOf(json, settings.maxWait()).orElse(Duration.ZERO))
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

  private Route release(String name, Map<String, String> query) {
    return answer(
        200,
        (locks, body) -> {
          Json.refuseUnknownParameters(query, Set.of("session", "token"));
          String session =
              Optional.ofNullable(query.get("session")).orElseThrow(LockRoutes::noSession);
          return locks
              .release(session, name, token(query))
              .thenApply(done -> JsonNodeFactory.instance.objectNode().put("name", name));
        });
  }

  private static long token(Map<String, String> query) {
    String text = query.getOrDefault("token", "0");
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw Problem.invalid("'token' must be the token of the lock, not \"%s\"".formatted(text));
    }
  }

  /** Answers a request after its body has arrived, even if the call does not use the body. */
  private Route answer(
      int status, BiFunction<Locks, ByteString, CompletionStage<? extends JsonNode>> call) {
    return extractRequest(
        request ->
            completeWithFuture(
                JsonResponses.of(
                    () ->
                        bodies
                            .read(request)
                            .thenCompose(body -> call.apply(running(), body))
                            .thenApply(
                                json ->
                                    JsonResponses.json(
                                        status, Caller.of(request).hideSessions(json))))));
  }

  private Locks running() {
    return mesh.locks().orElseThrow(() -> Problem.starting(mesh.health()));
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
