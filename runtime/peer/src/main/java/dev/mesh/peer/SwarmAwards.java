package dev.mesh.peer;

import dev.mesh.decision.service.AgentAwards;
import dev.mesh.failures.Failures;
import dev.mesh.lock.Locks;
import dev.mesh.memory.MemoryException;
import dev.mesh.memory.TypedMemory;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.protocols.swarm.AssignedTasks;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Awards tasks to the agents of swarms, by claiming them under the agents' sessions. An agent
 * therefore loses such a task with its lease, like any other.
 */
final class SwarmAwards implements AgentAwards {
  private final MemoryService memory;
  private final Locks sessions;

  SwarmAwards(MemoryService memory, Locks sessions) {
    this.memory = memory;
    this.sessions = sessions;
  }

  @Override
  public CompletionStage<Optional<Agent>> find(String swarm, String name) {
    return values(swarm, Roster.class)
        .update(SwarmKeys.ROSTER, Roster.EMPTY, UnaryOperator.identity())
        .thenCompose(
            stored -> sessions.endedAmong(stored.sessions().values()).thenApply(stored::without))
        .thenApply(
            roster -> roster.sessionOf(name).map(session -> new Agent(swarm, name, session)));
  }

  /** Notes the task for the agent first, so that the agent holds no task that its claims miss. */
  @Override
  public CompletionStage<TaskView> award(Tasks tasks, String id, Agent agent) {
    TaskClaims.Claim claim =
        new TaskClaims.Claim(
            agent.name(),
            Set.of(),
            Set.of(),
            Optional.of(id),
            1,
            Duration.ZERO,
            Locks.LONGEST_TIMEOUT,
            Optional.of(agent.session()));
    return note(agent, it -> it.with(id))
        .thenCompose(noted -> tasks.claims().claim(claim))
        .thenCompose(claimed -> note(agent, it -> claimed.isEmpty() ? it.without(id) : it))
        .thenCompose(noted -> tasks.get(id));
  }

  /** Changes an agent's assigned tasks. A full memory refuses the assignment for good. */
  private CompletionStage<AssignedTasks> note(Agent agent, UnaryOperator<AssignedTasks> change) {
    return values(agent.swarm(), AssignedTasks.class)
        .update(SwarmKeys.assignedTasks(agent.name()), AssignedTasks.NONE, change)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                Failures.unwrap(failure) instanceof MemoryException it
                        && it.code() == MemoryException.Code.FULL
                    ? new TasksException(TasksException.Code.CONFLICT, it.getMessage())
                    : failure));
  }

  private <T> TypedMemory<T> values(String swarm, Class<T> type) {
    return TypedMemory.internal(memory.namespace(SwarmKeys.namespace(swarm)), type);
  }
}
