package dev.mesh.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.Token;
import dev.mesh.client.operator.TokenScope;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.access.Scope;
import dev.mesh.http.access.StoredToken;
import dev.mesh.http.access.TokenStore;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.quotas.Quotas;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.memory.Consistency;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The routes below {@code /v1/tokens}: make, list, rotate and revoke tokens. */
final class TokenRoutes {
  /** The most schedules that the answer to a revocation names. */
  private static final int MAX_NAMED = 20;

  private final ServedPeer mesh;
  private final TokenStore tokens;
  private final Quotas quotas;

  TokenRoutes(ServedPeer mesh, Quotas quotas) {
    this.mesh = mesh;
    this.tokens = new TokenStore(mesh);
    this.quotas = quotas;
  }

  List<Route> routes() {
    Stream<Route> ofAdmins =
        Stream.of(
                Route.get("/v1/tokens", call -> list()),
                Route.post("/v1/tokens", this::add),
                Route.post("/v1/tokens/{name}/rotate", this::rotate),
                Route.delete("/v1/tokens/{name}", call -> revoke(call.path("name"))))
            .map(route -> route.needing(Role.ADMIN));
    return Stream.concat(
            ofAdmins,
            Stream.of(
                Route.get("/v1/caller", Route.atOnce(call -> describe(call.caller())))
                    .scoped(ScopeRule.NOTHING_OWNED)))
        .toList();
  }

  private static Response describe(Caller caller) {
    ObjectNode json = JsonResponses.object();
    caller.name().ifPresent(it -> json.put("name", it));
    return JsonResponses.ok(
        Wire.addTo(json.put("role", caller.role().text()), limitsOf(caller.scope())));
  }

  private static void nameRights(Audit audit, Role role, TokenScope scope) {
    audit.detail("role", role.text());
    scope.team().ifPresent(it -> audit.detail("forTeam", it));
    audit.details("onlyKinds", scope.onlyKinds());
    audit.details("mayStart", scope.mayStart());
    audit.details("mayNotify", scope.mayNotify());
  }

  private static TokenScope limitsOf(Optional<Scope> scope) {
    return scope.map(Scope::limits).orElse(TokenScope.NONE);
  }

  private CompletionStage<Response> add(Call call) {
    JsonNode json = call.json();
    TokenScope.Request asked = Wire.parse("a token", json, TokenScope.Request.class);
    if (json.path("onlyKinds").isArray() && json.path("onlyKinds").isEmpty()) {
      throw Problem.invalid(
          "'onlyKinds' is empty; name some, or leave the field out for all kinds");
    }
    call.audit().about(asked.name());
    Role role = asked.role().map(Role::parse).orElse(Role.WORK);
    nameRights(call.audit(), role, asked.scope());
    return tokens
        .add(asked.name(), role, Scope.of(asked.scope()), asked.ttl())
        .whenComplete((made, failure) ->
            asked.scope().team().filter(any -> failure == null).ifPresent(quotas::announce))
        .thenApply(issued -> withSecret(201, issued));
  }

  private CompletionStage<Response> rotate(Call call) {
    String name = call.path("name");
    JsonNode json = call.json();
    Token.Rotation asked =
        Wire.parse(
            "a rotation",
            json.isMissingNode() ? JsonResponses.object() : json,
            Token.Rotation.class);
    return tokens
        .rotate(name, asked.overlap(), asked.ttl())
        .thenApply(issued -> withSecret(200, issued.orElseThrow(() -> notFound(name))));
  }

  private Response withSecret(int status, TokenStore.Issued issued) {
    return JsonResponses.json(
        status, Wire.write(shown(issued.token(), Optional.of(issued.secret()))));
  }

  private CompletionStage<Response> list() {
    return tokens
        .list(Consistency.LINEARIZABLE)
        .thenApply(all ->
            JsonResponses.ok(
                Wire.write(all.stream().map(it -> shown(it, Optional.empty())).toList())));
  }

  private CompletionStage<Response> revoke(String name) {
    return tokens
        .named(name)
        .thenApply(token -> token.flatMap(StoredToken::scope).filter(it -> !it.isLimitedToKinds()))
        .thenCompose(team -> revoke(name, team));
  }

  private CompletionStage<Response> revoke(String name, Optional<Scope> team) {
    return tokens
        .revoke(name)
        .thenCompose(existed -> {
          if (!existed) {
            throw notFound(name);
          }
          return team.map(this::warnOfSchedules).orElse(CompletableFuture.completedStage(""));
        })
        .thenApply(warning ->
            "token '%s' is revoked; peers that reach a majority refuse it within 5 seconds%s"
                .formatted(name, warning))
        .thenApply(message -> JsonResponses.ok(Wire.write(new Done.Revoked(name, message))));
  }

  /** Schedules run without a token, so they outlive the token that has made them. */
  private CompletionStage<String> warnOfSchedules(Scope team) {
    return ScheduleRoutes.page(mesh, Optional.of(team), Optional.empty(), MAX_NAMED)
        .thenApply(page ->
            page.schedules().isEmpty()
                ? ""
                : ". The team's schedules go on: %s%s"
                    .formatted(
                        page.schedules().stream()
                            .map(it -> it.schedule().name())
                            .collect(Collectors.joining(", ")),
                        page.more() ? " and more" : ""))
        .exceptionally(failure -> ". The team's schedules go on; 'mesh schedule list' shows them");
  }

  private static Problem notFound(String name) {
    return new Problem(
        404,
        "not-found",
        "there is no token '%s'; 'mesh token list' shows the names".formatted(name));
  }

  private TokenScope.Listed shown(StoredToken it, Optional<String> secret) {
    return new TokenScope.Listed(
        new Token(
            it.name(),
            it.role().text(),
            secret,
            Optional.of(it.created()).filter(any -> secret.isEmpty()),
            it.life().expires(),
            it.life().overlapEnds(mesh.now())),
        limitsOf(it.scope()));
  }
}
