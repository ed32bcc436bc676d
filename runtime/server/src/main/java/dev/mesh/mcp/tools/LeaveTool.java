package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Plural;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.TaskView;
import dev.mesh.task.replay.host.StepClaims;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tool {@code swarm_leave}: an agent gives back its tasks, its paths and its seat. */
final class LeaveTool {
  /** The tasks that are given back at once. */
  private static final int LOT = 100;

  private static final int MAX_LOTS = 100;

  private static final String LEFT =
      "you have left the swarm, and hold no task, path or seat; your mailbox stays, and a call of any other tool joins you again";

  private LeaveTool() {}

  /** Gives the tasks back before the session ends, or else each would count a lost worker. */
  static CompletionStage<ObjectNode> call(ToolCall call) {
    String name = call.name();
    Swarm swarm = call.swarm();
    SortedSet<String> tasks = new TreeSet<>();
    return swarm
        .sessionOf(name)
        .thenCompose(session ->
            session.isEmpty()
                ? CompletableFuture.completedStage(null)
                : giveBack(call, session.get(), tasks, MAX_LOTS)
                    .thenCompose(none -> swarm.leave(name, session.get()))
                    .thenRun(() -> {}))
        .thenApply(left -> write(name, swarm, tasks));
  }

  /** Repeats until the session holds nothing, because a claim of the agent may still be waiting. */
  private static CompletionStage<Void> giveBack(
      ToolCall call, String session, Set<String> given, int lotsLeft) {
    StepClaims claims = (StepClaims) call.tasks().claims();
    return call.mesh
        .workLists()
        .heldUnder(Set.of(session))
        .thenCompose(held -> {
          List<TaskView> lot =
              held.bySession().getOrDefault(session, List.of()).stream().limit(LOT).toList();
          lot.forEach(it -> given.add(it.id()));
          // Peers of 0.3 take tasks back only when their session has ended.
          if (lot.isEmpty() || !call.mesh.has(Behaviour.CLEANUP_WAITS)) {
            return CompletableFuture.completedStage(null);
          } else if (lotsLeft == 0) {
            throw new Problem(
                429,
                "too-much",
                "you have given back %s, and still hold more; call swarm_leave again"
                    .formatted(Plural.of(MAX_LOTS * LOT, "task")));
          }
          return Stages.each(lot, it -> claims.giveBack(it.id(), it.token()))
              .thenCompose(done -> giveBack(call, session, given, lotsLeft - 1));
        });
  }

  private static ObjectNode write(String name, Swarm swarm, Set<String> tasks) {
    ObjectNode json = JsonResponses.object().put("agent", name).put("swarmId", swarm.id());
    tasks.forEach(json.putArray("tasks")::add);
    return json.put(
        "done",
        tasks.isEmpty()
            ? LEFT
            : "the tasks in 'tasks' have gone back to the others, and no retry was used up; "
                + LEFT);
  }
}
