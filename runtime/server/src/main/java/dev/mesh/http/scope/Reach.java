package dev.mesh.http.scope;

import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Scope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.replay.host.StepClaims;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Decides which stored tasks a caller reaches. A caller without a scope reaches all, at no cost.
 * The refusal for the id of another team is the same whether or not that task exists. Thread-safe.
 *
 * <p>The checks return the id to use, which may have the team in front, see {@link Scope#withTeam}.
 */
public record Reach(ServedPeer mesh) {
  /** Returns the rule of a route that reads the task {@code {id}}. */
  public ScopeRule reads() {
    return (call, scope) -> readable(call.caller(), call.path("id")).thenApply(id -> at(call, id));
  }

  /** Returns the rule of a route that changes the task {@code {id}}. */
  public ScopeRule changes() {
    return (call, scope) ->
        changeable(call.caller(), call.path("id")).thenApply(id -> at(call, id));
  }

  private static Call at(Call call, String id) {
    call.audit().about(id);
    return call.withPath("id", id);
  }

  public CompletionStage<String> readable(Caller caller, String id) {
    return check(caller, id, scope -> find(scope, id, scope::mayRead, false));
  }

  public CompletionStage<String> changeable(Caller caller, String id) {
    return check(caller, id, scope -> find(scope, id, scope::mayChange, Scope.isDerived(id)));
  }

  /** Checks a claim by id, which the ledger grants whatever the task's kind. */
  public CompletionStage<String> claimable(Caller caller, String id) {
    return check(
        caller,
        id,
        scope ->
            readable(caller, id)
                .thenCompose(own -> BriefReads.glance(mesh.tasks(), own))
                .thenApply(task -> {
                  scope.checkClaim(task.kind());
                  return task.id();
                }));
  }

  /** Claims tasks within the caller's scope. */
  public CompletionStage<List<StepClaims.Run>> claim(
      Caller caller,
      TaskClaims.Claim claim,
      Function<TaskClaims.Claim, CompletionStage<List<StepClaims.Run>>> send) {
    if (caller.scope().isEmpty()) {
      return send.apply(claim);
    }
    Scope scope = caller.scope().get();
    if (claim.task().isEmpty()) {
      claim.kinds().forEach(scope::checkClaim);
      return send.apply(claim);
    }
    return claimable(caller, claim.task().get())
        .thenCompose(id -> send.apply(only(id, claim)))
        .thenApply(runs -> runs.stream().filter(it -> keeps(scope, it.task())).toList());
  }

  /** Leaves the kinds out, because the ledger takes a claim as a sign of a worker for them. */
  private static TaskClaims.Claim only(String id, TaskClaims.Claim claim) {
    return new TaskClaims.Claim(
        claim.worker(),
        Set.of(),
        claim.capabilities(),
        Optional.of(id),
        claim.max(),
        claim.maxWait(),
        claim.lease(),
        claim.session());
  }

  /** Gives a task back if one of another kind has taken the id between the check and the claim. */
  private boolean keeps(Scope scope, TaskClaims.Claimed task) {
    if (!scope.mayClaim(task.kind())) {
      ((StepClaims) mesh.tasks().claims()).giveBack(task.id(), task.token());
    }
    return scope.mayClaim(task.kind());
  }

  private static CompletionStage<String> check(
      Caller caller, String id, Function<Scope, CompletionStage<String>> rule) {
    return caller.scope().map(rule).orElseGet(() -> CompletableFuture.completedStage(id));
  }

  /**
   * @param needsKind whether the kind matters even for a team's own id
   */
  private CompletionStage<String> find(
      Scope scope, String id, BiPredicate<String, String> allowsIdAndKind, boolean needsKind) {
    if (scope.owns(Task.checkId(id)) && !scope.isLimitedToKinds() && !needsKind) {
      return CompletableFuture.completedStage(id);
    }
    return kindOf(id)
        .thenCompose(kind -> {
          // The route itself reports that one of the team's own ids has no task.
          if (kind.map(it -> allowsIdAndKind.test(id, it)).orElse(scope.owns(id))) {
            return CompletableFuture.completedStage(id);
          } else if (!scope.withTeam(id).equals(id) && !scope.owns(id)) {
            return find(scope, scope.withTeam(id), allowsIdAndKind, needsKind);
          }
          throw scope.owns(id)
              ? Problem.forbidden(
                  "task '%s' is not of a kind that your token may start; ask for another token"
                      .formatted(id))
              : scope.refusal("the task", id);
        });
  }

  /** A caller can wait for a clean-up that does not exist, and then sees the stopped task. */
  private CompletionStage<Optional<String>> kindOf(String id) {
    return BriefReads.glance(mesh.tasks(), id)
        .thenApply(task -> Optional.of(task.kind()))
        .exceptionallyCompose(failure ->
            Problem.of(failure).isAboutAbsence()
                ? Cleanups.stoppedBefore(id)
                    .filter(it -> !it.isEmpty())
                    .map(this::kindOf)
                    .orElse(CompletableFuture.completedStage(Optional.empty()))
                : CompletableFuture.failedStage(failure));
  }
}
