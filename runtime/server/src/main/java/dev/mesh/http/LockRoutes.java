package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.lock.Locks;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.LockJson;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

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
    ScopeRule owned = ScopeRule.owning("name", "the lock");
    return List.of(
        Route.post("/v1/sessions", call -> answer(201, call, open(mesh.locks(), call.json())))
            .audited(Audit.Kind.WORK)
            .scoped(ScopeRule.NOTHING_OWNED),
        bySecret(
                Route.put(
                    "/v1/sessions/{id}",
                    call -> session(call, mesh.locks().renew(call.path("id")))))
            .audited(Audit.Kind.QUIET),
        bySecret(
                Route.delete(
                    "/v1/sessions/{id}",
                    call -> session(call, mesh.locks().close(call.path("id")))))
            .audited(Audit.Kind.WORK),
        Route.get("/v1/locks", this::list).scoped(ScopeRule.FILTERED),
        Route.get("/v1/locks/{name}", this::find).scoped(owned),
        Route.post("/v1/locks/{name}", call -> answer(200, call, acquire(mesh.locks(), call)))
            .with(Route.Trait.WAITS)
            .scoped(owned),
        Route.delete("/v1/locks/{name}", call -> answer(200, call, release(mesh.locks(), call)))
            .taking("session", "token")
            .with(Route.Trait.URGENT)
            .scoped(owned));
  }

  /** The id of a session is its secret, so the caller who knows that id may use the session. */
  private static Route bySecret(Route route) {
    return route
        .with(Route.Trait.SECRET_PATH)
        .with(Route.Trait.URGENT)
        .scoped(ScopeRule.NOTHING_OWNED);
  }

  private static CompletionStage<LockJson.Session> open(Locks locks, JsonNode json) {
    if (!json.isObject() && !json.isMissingNode() && !json.isNull()) {
      throw Problem.invalid(
          "a session is an object like {\"timeout\":\"20s\"}, not " + JsonFields.brief(json));
    }
    LockJson.Open open = Wire.parse("a session", json, LockJson.Open.class);
    Duration timeout = open.timeout().orElse(locks.defaultTimeout());
    return locks.open(open.owner(), timeout).thenApply(id -> new LockJson.Session(id, timeout));
  }

  private static CompletionStage<Response> session(Call call, CompletionStage<Void> done) {
    return answer(
        200, call, done.thenApply(it -> new LockJson.Session(call.path("id"), Duration.ZERO)));
  }

  private CompletionStage<LockJson.Grant> acquire(Locks locks, Call call) {
    String name = call.path("name");
    LockJson.Acquire asked = Wire.parse("a lock", call.json(), LockJson.Acquire.class);
    call.exchange().waitsFor(asked.maxWait());
    return locks
        .acquire(
            asked.session().orElseThrow(LockRoutes::noSession),
            name,
            permits(asked.share()),
            Collections.min(List.of(asked.maxWait(), settings.maxWait())))
        .thenApply(token -> new LockJson.Grant(name, token));
  }

  private CompletionStage<Response> list(Call call) {
    return mesh.locks()
        .list()
        .thenApply(all ->
            Wire.write(
                all.stream().filter(it -> call.owns(it.name())).map(LockJson.Lock::of).toList()))
        .thenApply(json -> JsonResponses.ok(call.caller().hideSessions(json)));
  }

  private CompletionStage<Response> find(Call call) {
    String name = call.path("name");
    LockView free = new LockView(name, Permits.EXCLUSIVE.all(), List.of(), List.of(), Map.of());
    return answer(
        200, call, mesh.locks().find(name).thenApply(it -> LockJson.Lock.of(it.orElse(free))));
  }

  private static Problem noSession() {
    return Problem.invalid("'session' is missing; POST /v1/sessions opens one");
  }

  private static Permits permits(LockJson.Share share) {
    boolean isShared = share.mode().equals(Optional.of(LockJson.Mode.SHARED));
    try {
      return share
          .permits()
          .map(Permits::oneOf)
          .orElse(isShared ? Permits.ONE_READER : Permits.EXCLUSIVE);
    } catch (IllegalArgumentException e) {
      throw Problem.invalid("'permits' is " + e.getMessage());
    }
  }

  private static CompletionStage<LockJson.Grant> release(Locks locks, Call call) {
    String name = call.path("name");
    String session = call.parameter("session").orElseThrow(LockRoutes::noSession);
    return locks
        .release(session, name, call.number("token", 0, Long.MAX_VALUE).orElse(0L))
        .thenApply(done -> new LockJson.Grant(name, 0));
  }

  private static CompletionStage<Response> answer(
      int status, Call call, CompletionStage<? extends Record> answer) {
    return answer.thenApply(
        it -> JsonResponses.json(status, call.caller().hideSessions(Wire.write(it))));
  }
}
