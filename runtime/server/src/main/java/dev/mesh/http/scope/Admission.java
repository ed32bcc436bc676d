package dev.mesh.http.scope;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Scope;
import dev.mesh.http.access.StoredToken;
import dev.mesh.http.access.Tokens;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.memory.Consistency;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Relations;
import dev.mesh.task.Task;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Vote;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The one check of every new task of a scoped token, whether it comes alone, in a batch, with a
 * signal, in a schedule or as a child. A caller without a scope passes at no cost. Thread-safe.
 */
public final class Admission {
  private final Tokens tokens;
  private final Reach reach;
  private final ValueRights values;

  public Admission(ServedPeer mesh, Tokens tokens) {
    this.tokens = tokens;
    this.reach = new Reach(mesh);
    this.values = new ValueRights(mesh);
  }

  /**
   * Gives the JSON of a task an id of the caller's team, unless it has an id or a key. A stated id
   * is never changed, because a library of 0.4 would take the answer for that of another task.
   */
  public static ObjectNode withId(Caller caller, ObjectNode task) {
    return caller.scope().isEmpty() || task.hasNonNull("id") || task.hasNonNull("serialKey")
        ? task
        : task.put("id", caller.scope().get().prefix() + UUID.randomUUID());
  }

  /** Returns the task to submit. Its predecessors may have got the team in front. */
  public CompletionStage<Task> admit(Caller caller, Task task) {
    return caller.scope().isEmpty()
        ? CompletableFuture.completedStage(task)
        : CompletableFuture.completedStage(caller.scope().get())
            .thenCompose(scope -> {
              scope.checkStart(task.kind());
              scope.checkShared(task);
              String id = task.id();
              // The id may be that of another kind's task, or of such a task's clean-up.
              return reach
                  .changeable(caller, scope.checkName("the id", id))
                  .thenCompose(
                      own -> admit(caller, task, id, other -> reach.readable(caller, other)));
            });
  }

  /**
   * @param holder the task through which a large payload was uploaded
   * @param checkPredecessor returns the id to use for a predecessor
   */
  private CompletionStage<Task> admit(
      Caller caller,
      Task task,
      String holder,
      Function<String, CompletionStage<String>> checkPredecessor) {
    Relations relations = task.relations();
    return values
        .checkUse(caller, holder, task.payload())
        .thenCompose(allowed -> Stages.each(relations.after(), checkPredecessor))
        .thenApply(ids -> ids.toArray(String[]::new))
        .thenApply(ids -> relations.anyEnd() ? task.afterAny(ids) : task.after(ids));
  }

  /**
   * Returns the report to store for a task that the caller holds. A child outside the scope fails
   * like any child that the mesh refuses, so that the handler and the task's readers see why.
   */
  public CompletionStage<RunOutput> admit(Caller caller, Audit audit, String id, RunOutput report) {
    if (caller.scope().isEmpty()) {
      return CompletableFuture.completedStage(report);
    }
    Bytes output =
        report.outcome() == Outcome.CONTINUED
            ? Continuation.fromBytes(report.output()).payload()
            : report.output();
    Family family = new Family(reach.mesh().tasks(), id, report.requests());
    return values
        .checkUse(caller, id, output)
        .thenCompose(
            allowed -> Stages.each(report.requests(), it -> admit(caller, audit, family, it)))
        .thenApply(requests -> new RunOutput(report.outcome(), report.output(), requests));
  }

  private CompletionStage<StepRequest> admit(
      Caller caller, Audit audit, Family family, StepRequest request) {
    String parent = family.parent();
    if (!(request instanceof StepRequest.Child child)) {
      return ((StepRequest.Plain) request).command() instanceof StepCommand.Store it
          ? values.checkUse(caller, parent, it.value()).thenApply(allowed -> request)
          : CompletableFuture.completedStage(request);
    }
    return CompletableFuture.completedStage(child)
        .thenCompose(it -> admitChild(caller, family, it))
        .handle((task, failure) -> {
          if (failure == null) {
            return child.with(task);
          }
          Problem problem = Problem.of(failure);
          if (problem.status() != 403) {
            throw problem;
          }
          audit.part("a child", Audit.Kind.CHANGE, parent, problem);
          return new StepRequest.Plain(
              new StepCommand.RefuseChild(child.name(), child.check(), problem.getMessage()));
        });
  }

  private CompletionStage<Task> admitChild(
      Caller caller, Family family, StepRequest.Child request) {
    Task child = request.task();
    Scope scope = caller.scope().orElseThrow();
    scope.checkShared(child);
    CompletionStage<?> allowed = CompletableFuture.completedStage(null);
    switch (child.kind()) {
      case Vote.KIND -> allowed = checkVoters(scope, child.payload());
      case BuiltInKinds.WINNER -> allowed = checkWinner(caller, scope, child.payload());
      default -> scope.checkStart(child.kind());
    }
    if (request.hasOwnId()) {
      String own = scope.checkName("the id", child.id());
      allowed = allowed.thenCompose(any -> reach.changeable(caller, own));
    }
    return allowed.thenCompose(any ->
        admit(
            caller,
            child,
            family.parent(),
            id -> checkPredecessor(caller, id, () -> family.isSibling(id, request))));
  }

  /** Asks for siblings last, because that reads the parent's history. */
  private CompletionStage<String> checkPredecessor(
      Caller caller, String id, Supplier<CompletionStage<Boolean>> isSibling) {
    CompletionStage<String> readable = reach.readable(caller, id);
    return readable
        .handle((own, refusal) -> id.equals(own))
        .thenCompose(isOwn -> isOwn ? CompletableFuture.completedStage(true) : isSibling.get())
        .thenCompose(isAllowed -> isAllowed ? CompletableFuture.completedStage(id) : readable);
  }

  /** The mesh hands the result of the task in the payload to the parent. */
  private CompletionStage<?> checkWinner(Caller caller, Scope scope, Bytes payload) {
    JsonNode id = parse(payload);
    if (!id.isTextual()) {
      throw Problem.forbidden("the payload is not the id of a task; give that id as a JSON text");
    }
    return reach.readable(caller, scope.checkName("the task", id.asText()));
  }

  /**
   * A voter reads the question and decides. A name without a token could later go to another team.
   */
  private CompletionStage<?> checkVoters(Scope scope, Bytes payloadOfVote) {
    JsonNode voters = parse(payloadOfVote).path("voters");
    if (!voters.isArray()) {
      throw Problem.forbidden("the vote names no voters; give a JSON object of up to 256 KiB");
    }
    return tokens
        .list(Consistency.LINEARIZABLE)
        .thenAccept(all -> {
          Set<String> allowed =
              all.stream()
                  .filter(it -> it.scope().orElse(scope).prefix().equals(scope.prefix()))
                  .map(StoredToken::name)
                  .collect(Collectors.toSet());
          for (JsonNode voter : voters) {
            if (!allowed.contains(voter.asText())) {
              throw Problem.forbidden(
                  "the voter '%.100s' is not in your token's team; give the voter a token before the vote, or name others"
                      .formatted(voter.asText()));
            }
          }
        });
  }

  private static JsonNode parse(Bytes payload) {
    try {
      return Json.readTree(payload.toArray());
    } catch (Problem noJson) {
      return MissingNode.getInstance();
    }
  }
}
