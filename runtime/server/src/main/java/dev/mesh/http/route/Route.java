package dev.mesh.http.route;

import dev.mesh.http.access.Role;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Response;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A method and a path, and the code that answers them. By default, GET needs the role {@code read},
 * other methods need {@code work} and are audited, there are no query parameters, and scoped tokens
 * are refused.
 *
 * @param template the path, in which <code>{name}</code> stands for one segment, and a last <code>
 *     {name...}</code> for the rest of the path
 * @param parameters the known query parameters; others are refused, unless a GET knows none
 * @param scopeRule keeps a scoped token within its scope; empty if the route refuses such tokens
 */
public record Route(
    String method,
    String template,
    Handler handler,
    Role role,
    Set<String> parameters,
    Set<Trait> traits,
    Optional<ScopeRule> scopeRule,
    Audit.Kind audited) {

  /** Answers a call. It runs on an event loop, and must not block. */
  @FunctionalInterface
  public interface Handler {
    CompletionStage<Response> answer(Call call);
  }

  /** The ways in which a route differs from the usual ones. */
  public enum Trait {
    /** Anybody may call the route, because it reveals nothing. */
    PUBLIC,
    /** The route needs no token of a secure mesh, but does need the deprecated shared token. */
    PROBE,
    /** The route checks its query parameters itself. */
    OWN_PARAMETERS,
    /** The route reads the body itself. */
    OWN_BODY,
    /** The route heeds {@code If-Match} and {@code If-None-Match}. */
    CONDITIONAL,
    /** The names in the path are secrets, which the audit log must not have. */
    SECRET_PATH,
    /** The route may wait for an event, even without the parameter {@code wait}. */
    WAITS,
    /** The route serves work that the mesh has accepted, so a team's rate does not count it. */
    UNCOUNTED,
    /** The route serves a lease or a health check, so a team's rate and turns do not apply. */
    URGENT,
    /** The route only explains a common mistake, and is not offered. */
    MISTAKE
  }

  public static Route get(String template, Handler handler) {
    return new Route(
        "GET", template, handler, Role.READ, Set.of(), Set.of(), Optional.empty(), Audit.Kind.READ);
  }

  public static Route post(String template, Handler handler) {
    return change("POST", template, handler);
  }

  public static Route put(String template, Handler handler) {
    return change("PUT", template, handler);
  }

  public static Route delete(String template, Handler handler) {
    return change("DELETE", template, handler);
  }

  /** Returns the route for the preflight of a browser. */
  public static Route options(String template, Handler handler) {
    return change("OPTIONS", template, handler).needing(Role.READ).audited(Audit.Kind.READ);
  }

  private static Route change(String method, String template, Handler handler) {
    return new Route(
        method,
        template,
        handler,
        Role.WORK,
        Set.of(),
        Set.of(),
        Optional.empty(),
        Audit.Kind.CHANGE);
  }

  /** Returns a handler for a response that is known at once. */
  public static Handler atOnce(Function<Call, Response> answer) {
    return call -> CompletableFuture.completedFuture(answer.apply(call));
  }

  public Route needing(Role needed) {
    return new Route(method, template, handler, needed, parameters, traits, scopeRule, audited);
  }

  public Route taking(String... names) {
    return new Route(method, template, handler, role, Set.of(names), traits, scopeRule, audited);
  }

  public Route with(Trait trait) {
    Set<Trait> all = EnumSet.of(trait);
    all.addAll(traits);
    return new Route(method, template, handler, role, parameters, all, scopeRule, audited);
  }

  /** Opens the route to scoped tokens. */
  public Route scoped(ScopeRule rule) {
    return new Route(
        method, template, handler, role, parameters, traits, Optional.of(rule), audited);
  }

  public Route audited(Audit.Kind kind) {
    return new Route(method, template, handler, role, parameters, traits, scopeRule, kind);
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }
}
