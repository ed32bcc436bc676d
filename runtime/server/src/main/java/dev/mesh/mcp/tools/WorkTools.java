package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.agents.Absences;
import dev.mesh.http.access.Scope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.ClaimJson;
import dev.mesh.http.json.TaskJson;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.json.runs.ResultJson;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The tools with which agents find, claim and finish tasks. */
final class WorkTools {
  private WorkTools() {}

  private static StepClaims claims(ToolCall call) {
    return (StepClaims) call.tasks().claims();
  }

  private static Set<String> kinds(ToolCall call) {
    List<String> kinds = call.texts("kinds");
    Optional<Scope> scope = call.caller().scope();
    scope.ifPresent(it -> kinds.forEach(it::checkClaim));
    return Set.copyOf(
        kinds.isEmpty()
            ? scope
                .filter(Scope::isLimitedToKinds)
                .map(it -> it.limits().onlyKinds())
                .orElse(List.of(call.defaultKind()))
            : kinds);
  }

  private static Set<String> capabilities(ToolCall call) {
    return Set.copyOf(call.texts("capabilities"));
  }

  static CompletionStage<ObjectNode> ready(ToolCall call) {
    CompletionStage<Optional<String>> session =
        call.agent.mayHoldLease()
            ? call.session().thenApply(Optional::of)
            : CompletableFuture.completedStage(Optional.empty());
    return session
        .thenCompose(own -> call.tasks().claims().claimable(kinds(call), capabilities(call), own))
        .thenCompose(tasks -> {
          ObjectNode json = JsonResponses.object();
          json.set("ready", Wire.write(tasks.ready()));
          json.put("more", tasks.moreReady());
          json.set("yours", Wire.write(tasks.held()));
          if (tasks.moreHeld()) {
            json.put("moreYours", true);
          }
          return tasks.ready().isEmpty()
              ? withReason(call, json)
              : CompletableFuture.completedStage(json);
        });
  }

  private static CompletionStage<ObjectNode> withReason(ToolCall call, ObjectNode json) {
    return !call.agent.mayHoldLease()
        ? withOtherKinds(call, json)
        : ClaimHints.whyWithheld(call, kinds(call))
            .thenCompose(why ->
                why.isPresent()
                    ? CompletableFuture.completedStage(json.put("note", why.get()))
                    : withOtherKinds(call, json));
  }

  /**
   * Names the kinds of tasks that are ready for other workers, so that an empty list misleads
   * nobody.
   */
  private static CompletionStage<ObjectNode> withOtherKinds(ToolCall call, ObjectNode json) {
    return call.tasks()
        .claims()
        .ready(Set.of(), Optional.empty())
        .thenApply(tasks -> {
          Set<String> kinds =
              new TreeSet<>(
                  tasks.ready().stream()
                      .map(TaskClaims.Preview::kind)
                      .filter(
                          kind -> call.caller().scope().map(it -> it.mayClaim(kind)).orElse(true))
                      .toList());
          return kinds.isEmpty()
              ? json
              : json.put(
                  "note",
                  "tasks of the kinds %s are ready for others; to see them, give their 'kinds' and the 'capabilities' that they need. A task that you have failed goes to others first"
                      .formatted(kinds));
        });
  }

  static CompletionStage<ObjectNode> claim(ToolCall call) {
    return call.session()
        .thenCompose(session ->
            call.text("id").isPresent()
                ? fetch(call, session, TaskTools.id(call))
                : claimNext(call, session))
        .thenCompose(runs -> {
          call.audit.countAs(runs.isEmpty() ? Audit.Kind.QUIET : Audit.Kind.WORK);
          runs.forEach(it -> call.audit.about(it.task().id()));
          return ClaimJson.write(claims(call), runs);
        })
        .thenCompose(tasks -> {
          ObjectNode json = JsonResponses.object().put("claimed", !tasks.isEmpty());
          return tasks.isEmpty()
              ? whyNone(call, kinds(call)).thenApply(why -> json.put("why", why))
              : CompletableFuture.completedStage(
                  json.<ObjectNode>set(
                      "task",
                      tasks.get(0).without(List.of("steps", "moreSteps", "notes", "level"))));
        })
        .thenCompose(json -> ClaimHints.withHeld(call, json));
  }

  /**
   * Claims the oldest task that a decision has assigned to the agent, or else the next ready one.
   */
  private static CompletionStage<List<StepClaims.Run>> claimNext(ToolCall call, String session) {
    return call.swarm()
        .updateAssignedTasks(call.name(), UnaryOperator.identity())
        .thenCompose(assigned ->
            assigned.ids().isEmpty()
                ? request(call, session, Optional.empty())
                : fetch(call, session, assigned.ids().get(0))
                    .thenCompose(tasks ->
                        tasks.isEmpty()
                            ? claimNext(call, session)
                            : CompletableFuture.completedStage(tasks)));
  }

  /** Claims a task by its id, and then removes the id from the agent's assigned tasks. */
  private static CompletionStage<List<StepClaims.Run>> fetch(
      ToolCall call, String session, String id) {
    return request(call, session, Optional.of(id))
        .exceptionallyCompose(
            failure -> // a task outside the scope must not block the agent's further claims
            (Problem.of(failure).status() == 403
                        ? unassign(call, id)
                        : CompletableFuture.completedStage(null))
                    .thenCompose(rest -> CompletableFuture.failedStage(failure)))
        .thenCompose(tasks -> unassign(call, id).thenApply(rest -> tasks));
  }

  private static CompletionStage<?> unassign(ToolCall call, String id) {
    return call.swarm().updateAssignedTasks(call.name(), it -> it.without(id));
  }

  private static CompletionStage<List<StepClaims.Run>> request(
      ToolCall call, String session, Optional<String> id) {
    Load load =
        new Load(0, Heat.UNKNOWN_PERCENT, Absences.idOf(call.name(), call.swarm().id()).instance());
    return call.reach()
        .claim(
            call.caller(),
            new TaskClaims.Claim(
                call.name(),
                kinds(call),
                capabilities(call),
                id,
                1,
                call.waitTime(),
                call.agent.lease(),
                Optional.of(session)),
            claim -> claims(call).claimRuns(claim, load, Optional.of(call.agent.gone())));
  }

  private static CompletionStage<String> whyNone(ToolCall call, Set<String> kinds) {
    if (call.text("id").isEmpty()) {
      return ClaimHints.whyWithheld(call, kinds)
          .thenApply(why ->
              why.orElse(
                  "no task of the kinds %s is ready for you; call again with 'wait', or see task_ready"
                      .formatted(kinds)));
    }
    return call.reach()
        .readable(call.caller(), TaskTools.id(call))
        .thenCompose(call.tasks()::get)
        .thenCombine(
            ClaimHints.whyWithheld(call, Set.of()),
            (task, drained) ->
                switch (task.status()) {
                  case QUEUED ->
                      drained.orElse("the task is not ready: " + task.why().orElse("it waits"));
                  case AWARDED, RUNNING ->
                      "'%s' has the task; choose another one".formatted(task.peer().orElseThrow());
                  default -> "the task has ended as " + task.status().text();
                });
  }

  static CompletionStage<ObjectNode> progress(ToolCall call) {
    String id = TaskTools.id(call);
    long token = JsonFields.number(call.arguments, "token").orElseThrow();
    Optional<String> note = call.text("progress");
    call.audit.countAs(Audit.Kind.QUIET);
    return call.agent
        .caller()
        .checkHolds(call.tasks(), id, token)
        .thenCompose(held -> call.tasks().claims().renew(id, token, note))
        .thenApply(TaskJson::write);
  }

  static CompletionStage<ObjectNode> complete(ToolCall call) {
    String id = TaskTools.id(call);
    ResultJson report = Wire.read(call.arguments, ResultJson.class);
    if (report.result().isPresent() == report.error().isPresent()) {
      throw Problem.invalid("give either 'result', or 'error' if you could not do the task");
    }
    call.audit.countAs(Audit.Kind.WORK);
    long token = report.token();
    RunOutput end = report.toOutput(call.mesh.now());
    return call.agent
        .caller()
        .checkHolds(call.tasks(), id, token)
        .thenCompose(held -> call.admission.admit(call.caller(), call.audit, id, end))
        .thenCompose(output -> claims(call).report(id, token, output))
        .thenApply(task -> TaskJson.write(task.orElseThrow()));
  }
}
