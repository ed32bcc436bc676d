package dev.mesh.decision.service;

import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Awards tasks to agents, for approved assignments. Implementations are thread-safe. */
public interface AgentAwards {
  /** An agent with a lease, and the session under which it holds its tasks. */
  record Agent(String swarm, String name, String session) {}

  /** Returns the agent of this name; empty unless it has a lease. */
  CompletionStage<Optional<Agent>> find(String swarm, String name);

  /** Awards a task to an agent if the task is ready, and returns the task. */
  CompletionStage<TaskView> award(Tasks tasks, String id, Agent agent);
}
