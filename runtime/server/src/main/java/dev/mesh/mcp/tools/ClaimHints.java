package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.agents.Absences;
import dev.mesh.operator.Operator;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.task.TaskClaims;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * What {@code task_claim} and {@code task_ready} tell an agent about itself. A hint whose facts are
 * late is left out.
 */
final class ClaimHints {
  private ClaimHints() {}

  /** Adds the other tasks that the agent holds. After a restart, it knows nothing of them. */
  static CompletionStage<ObjectNode> withHeld(ToolCall call, ObjectNode answer) {
    String claimed = answer.at("/task/id").asText();
    CompletionStage<List<TaskClaims.Preview>> others =
        call.session()
            .thenCompose(session ->
                call.tasks()
                    .claims()
                    .claimable(Set.of(call.defaultKind()), Set.of(), Optional.of(session)))
            .thenApply(
                tasks -> tasks.held().stream().filter(it -> !it.id().equals(claimed)).toList());
    return Operator.ifQuick(Optional.of(others))
        .thenApply(found -> found.orElse(List.of()))
        .thenApply(held ->
            held.isEmpty()
                ? answer
                : answer
                    .put(
                        "note",
                        "you still hold the tasks in 'yours', and nobody else gets them; task_claim with an 'id' returns the payload and the token again")
                    .set("yours", Wire.write(held)));
  }

  /** Returns why the mesh withholds tasks of these kinds from the agent, if it does. */
  static CompletionStage<Optional<String>> whyWithheld(ToolCall call, Set<String> kinds) {
    WorkerName self = Absences.idOf(call.name(), call.swarm().id());
    return call.mesh
        .workersIfQuick()
        .thenApply(known -> known.flatMap(it -> whyWithheld(self, kinds, it)));
  }

  private static Optional<String> whyWithheld(
      WorkerName self, Set<String> kinds, Answer.Workers known) {
    if (known.drains().contains(self.name()) || known.drains().contains(self.text())) {
      return Optional.of(
          "an operator has drained you, so you get no new tasks; finish those that you hold");
    }
    return known.workers().stream()
        .filter(it -> it.id().equals(self))
        .flatMap(it -> it.kinds().stream())
        .filter(it -> kinds.contains(it.kind()) && it.health() != WorkerView.Health.WORKING)
        .findFirst()
        .map(it ->
            "the mesh rests you, because you fail far more tasks of kind '%s' than others do; ask again, or claim with 'wait', and you get single tasks until several succeed. Your latest error: %s"
                .formatted(it.kind(), it.lastError()));
  }
}
