package dev.mesh.protocols.swarm;

import java.util.ArrayList;
import java.util.List;

/**
 * The tasks that decisions have awarded to an agent, and that the agent has not fetched yet. The
 * agent's next claims return these tasks first.
 *
 * @param ids the oldest first
 */
public record AssignedTasks(List<String> ids) {
  public static final AssignedTasks NONE = new AssignedTasks(List.of());

  /**
   * The most ids that are kept; beyond this, the oldest is dropped. The agent still holds that
   * task.
   */
  static final int MAX = 200;

  public AssignedTasks {
    ids = List.copyOf(ids);
  }

  public AssignedTasks with(String id) {
    List<String> more = new ArrayList<>(without(id).ids);
    more.add(id);
    return new AssignedTasks(more.subList(Math.max(0, more.size() - MAX), more.size()));
  }

  public AssignedTasks without(String id) {
    return new AssignedTasks(ids.stream().filter(it -> !it.equals(id)).toList());
  }
}
