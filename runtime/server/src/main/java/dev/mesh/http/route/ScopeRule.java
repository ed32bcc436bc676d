package dev.mesh.http.route;

import dev.mesh.http.access.Scope;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the call of a scoped token within its scope. The router applies a route's rule before its
 * handler. {@code Reach} has the rules for tasks.
 */
@FunctionalInterface
public interface ScopeRule {
  /** The rule of a route whose answer belongs to no team. */
  ScopeRule NOTHING_OWNED = (call, scope) -> CompletableFuture.completedStage(call);

  /** The rule of a route whose handler checks the names, because it has to parse them first. */
  ScopeRule IN_HANDLER = (call, scope) -> CompletableFuture.completedStage(call);

  /** The rule of a route whose handler shows only what the team owns. */
  ScopeRule FILTERED =
      (call, scope) -> {
        scope.checkWholeTeam();
        return CompletableFuture.completedStage(call);
      };

  /** Returns the call that the handler gets. A refusal is thrown, or fails the stage. */
  CompletionStage<Call> apply(Call call, Scope scope);

  /** Returns the rule that the team must own a part of the path. {@code what} is like "the key". */
  static ScopeRule owning(String part, String what) {
    return (call, scope) -> {
      scope.checkWholeTeam().checkName(what, call.path(part));
      return CompletableFuture.completedStage(call);
    };
  }

  /** Returns the rule of a list, which sets a query parameter to a prefix within the team. */
  static ScopeRule listing(String parameter) {
    return (call, scope) ->
        CompletableFuture.completedStage(
            call.withParameter(
                parameter, scope.checkWholeTeam().narrow(call.parameter(parameter).orElse(""))));
  }
}
