package dev.mesh.protocols.swarm;

/** The places in the shared memory that hold the state of a swarm. */
public final class SwarmKeys {
  /** The swarm of agents that name none. */
  public static final String DEFAULT_SWARM = "default";

  /** The key of the {@link Roster}. */
  public static final String ROSTER = "agents";

  /** The key of the {@link Reservations}. */
  public static final String RESERVATIONS = "reservations";

  /** The namespace that lists the agents that have just left, of all swarms. */
  public static final String DEPARTURES = "mesh.departures";

  private SwarmKeys() {}

  public static String namespace(String swarm) {
    return "mesh.swarm." + swarm;
  }

  /** Returns the key of an agent's {@link Mailbox}. */
  public static String mailbox(String agent) {
    return "mailbox/" + agent;
  }

  /** Returns the key that says when the agent with this session was last seen. */
  public static String sighting(String session) {
    return "seen/" + session;
  }

  /** Returns the key of an agent's {@link AssignedTasks}. */
  public static String assignedTasks(String agent) {
    return "assigned/" + agent;
  }
}
