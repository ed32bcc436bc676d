package dev.mesh.http.route;

import dev.mesh.http.access.AccessControl;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.access.Scope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Route.Trait;
import dev.mesh.http.turns.Cost;
import dev.mesh.http.turns.TeamQueue;
import dev.mesh.http.turns.TeamTurns;
import dev.mesh.http.wire.Exchange;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.SafeForm;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Passes each request to the first route that matches. Before a route runs, the router identifies
 * the caller, checks the role and the query parameters, awaits the turn of the caller's team, reads
 * the body, and applies the rule for scopes, in this order. It writes the outcome to the {@link
 * Audit} log. HEAD is answered by the route for GET. Thread-safe.
 */
public final class Router {
  private record Entry(Route route, String action, List<String> parts, boolean takesRest) {
    static Entry of(Route route) {
      String template = route.template();
      return new Entry(
          route,
          route.method() + " " + template.replace("...", ""),
          List.of(template.replace("...", "").substring(1).split("/", -1)),
          template.endsWith("...}"));
    }

    boolean matches(List<String> segments) {
      if (takesRest ? segments.size() < parts.size() : segments.size() != parts.size()) {
        return false;
      }
      for (int i = 0; i < parts.size(); i++) {
        String part = parts.get(i);
        boolean fits =
            isName(part) ? takesRest || !segments.get(i).isEmpty() : part.equals(segments.get(i));
        if (!fits) {
          return false;
        }
      }
      return true;
    }

    Map<String, String> names(List<String> segments) {
      Map<String, String> names = new LinkedHashMap<>(4);
      for (int i = 0; i < parts.size(); i++) {
        String part = parts.get(i);
        if (isName(part)) {
          boolean isRest = takesRest && i == parts.size() - 1;
          names.put(
              part.substring(1, part.length() - 1),
              isRest ? String.join("/", segments.subList(i, segments.size())) : segments.get(i));
        }
      }
      return names;
    }

    private static boolean isName(String part) {
      return !part.isEmpty() && part.charAt(0) == '{';
    }
  }

  private static final byte[] NO_BODY = {};

  private final AccessControl access;
  private final TeamTurns turns;
  private final boolean isAudited;
  private final Map<String, List<Entry>> byMethod = new HashMap<>();
  private final List<Entry> entries;

  public Router(List<Route> routes, AccessControl access, TeamTurns turns, boolean isAudited) {
    this.access = access;
    this.turns = turns;
    this.isAudited = isAudited;
    this.entries = routes.stream().map(Entry::of).toList();
    entries.forEach(
        it -> byMethod.computeIfAbsent(it.route().method(), method -> new ArrayList<>()).add(it));
    byMethod.put("HEAD", byMethod.get("GET"));
  }

  /** Answers a request. A refusal is thrown, or fails the stage. */
  public CompletionStage<Response> answer(Exchange exchange) {
    Target target = Target.parse(exchange.target());
    List<String> meant = target.query().get(SafeForm.METHOD);
    if (meant == null || !exchange.method().equals("POST")) {
      return answer(exchange, exchange.method(), target);
    } else if (!meant.equals(List.of("PUT")) && !meant.equals(List.of("DELETE"))) {
      throw Problem.invalid("'method' is %.100s; write PUT or DELETE, once".formatted(meant));
    }
    return answer(exchange, meant.get(0), target.without(SafeForm.METHOD));
  }

  private CompletionStage<Response> answer(Exchange exchange, String method, Target target) {
    Optional<Entry> entry = find(method, target);
    if (entry.isPresent()) {
      // The names come in after the match, so that a proxy's rules for paths still hold.
      return answer(entry.get(), target, exchange);
    }
    Target resolved = target.withoutDots();
    if (!resolved.equals(target)) {
      return answer(exchange, method, resolved);
    }
    Audit audit = new Audit(isAudited, exchange, "an unknown route", Audit.Kind.READ);
    exchange.onFailure(audit::cutShort);
    return access
        .identify(exchange)
        .thenAccept(caller -> {
          audit.by(caller);
          caller.checkRole(method.equals("GET") || method.equals("HEAD") ? Role.READ : Role.WORK);
        })
        .thenApply(allowed -> refuse(method, target));
  }

  private CompletionStage<Response> answer(Entry entry, Target target, Exchange exchange) {
    Audit audit = new Audit(isAudited, exchange, entry.action(), entry.route().audited());
    exchange.onFailure(audit::cutShort);
    Target named = target.withNames();
    Map<String, String> names = entry.names(named.segments());
    if (!entry.route().has(Trait.SECRET_PATH)) {
      names.values().forEach(audit::about);
    }
    return identify(entry.route(), exchange)
        .thenCompose(caller -> {
          audit.by(caller);
          return answer(
              entry.route(), new Call(exchange, caller, audit, names, named.query(), NO_BODY));
        })
        .whenComplete((response, failure) -> {
          if (failure == null) {
            audit.answered(response);
          } else {
            audit.ended(failure);
          }
        });
  }

  /** Answers a GET of {@code path} for the caller of another call. */
  public CompletionStage<Response> read(String path, Call other) {
    Target target = Target.parse(path);
    return find("GET", target)
        .map(entry -> read(entry, target, other))
        .orElseGet(() -> CompletableFuture.completedFuture(refuse("GET", target)));
  }

  private static CompletionStage<Response> read(Entry entry, Target target, Call other) {
    Map<String, String> names = entry.names(target.segments());
    Audit audit = other.audit().part(entry.action(), Audit.Kind.READ);
    Call call = new Call(other.exchange(), other.caller(), audit, names, target.query(), NO_BODY);
    check(entry.route(), call);
    return run(entry.route(), call);
  }

  private Optional<Entry> find(String method, Target target) {
    for (Entry entry : byMethod.getOrDefault(method, List.of())) {
      if (entry.matches(target.segments())) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  private CompletionStage<Caller> identify(Route route, Exchange exchange) {
    if (route.has(Trait.PROBE)) {
      access.checkSharedToken(exchange);
    } else if (!route.has(Trait.PUBLIC)) {
      return access.identify(exchange);
    }
    return CompletableFuture.completedFuture(Caller.ANONYMOUS);
  }

  private CompletionStage<Response> answer(Route route, Call call) {
    check(route, call);
    HeaderChecks.checkConditions(route, call.exchange());
    HeaderChecks.checkValues(call.exchange());
    Optional<TeamQueue> queue = turns.queueOf(call.caller());
    return queue.isEmpty() || route.has(Trait.URGENT)
        ? readAndRun(route, call)
        : queue
            .get()
            .run(costOf(route, call), call.exchange().eventLoop(), () -> readAndRun(route, call));
  }

  private static Cost costOf(Route route, Call call) {
    Cost whole = Cost.ofRequest(call.exchange().bodyLength().orElse(0L));
    Cost cost = route.has(Trait.UNCOUNTED) ? whole.withoutPermits() : whole;
    return route.has(Trait.WAITS) || call.query().containsKey("wait") ? cost.waiting() : cost;
  }

  private static CompletionStage<Response> readAndRun(Route route, Call call) {
    return route.has(Trait.OWN_BODY)
        ? run(route, call)
        : call.exchange().readBody().thenCompose(body -> run(route, call.withBody(body)));
  }

  private static void check(Route route, Call call) {
    call.caller().checkRole(route.role());
    if (call.caller().scope().isPresent() && route.scopeRule().isEmpty()) {
      throw Problem.forbidden(
          "%s %s concerns the whole mesh, and your token has a scope; ask for one without --team and --only-kinds"
              .formatted(route.method(), route.template()));
    }
    // Probes, scrapers and caches add parameters of their own to plain reads.
    boolean isPlainRead = route.method().equals("GET") && route.parameters().isEmpty();
    if (!isPlainRead && !route.has(Trait.OWN_PARAMETERS)) {
      Json.refuseUnknownParameters(call.query(), route.parameters());
    }
  }

  private static CompletionStage<Response> run(Route route, Call call) {
    Optional<Scope> scope = call.caller().scope();
    return scope.isEmpty()
        ? route.handler().answer(call)
        : route
            .scopeRule()
            .orElseThrow()
            .apply(call, scope.get())
            .thenComposeAsync(route.handler()::answer, call.exchange().eventLoop());
  }

  private Response refuse(String method, Target target) {
    String allowed =
        entries.stream()
            .filter(it -> !it.route().has(Trait.MISTAKE) && it.matches(target.segments()))
            .map(it -> it.route().method().equals("GET") ? "GET, HEAD" : it.route().method())
            .distinct()
            .collect(Collectors.joining(", "));
    if (allowed.isEmpty()) {
      return JsonResponses.problem(
          new Problem(
                  404,
                  "not-found",
                  "there is no route '/%.200s'; /v1/openapi.json lists all routes"
                      .formatted(String.join("/", target.segments())))
              .about(Refusal.ROUTE));
    }
    String why = "this route does not support %.20s; use %s".formatted(method, allowed);
    return JsonResponses.problem(new Problem(405, "method-not-allowed", why))
        .withHeader("Allow", allowed);
  }
}
