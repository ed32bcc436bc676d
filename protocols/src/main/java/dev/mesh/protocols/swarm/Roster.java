package dev.mesh.protocols.swarm;

import dev.mesh.protocols.Names;
import dev.mesh.protocols.Plural;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The agents of a swarm.
 *
 * @param sessions the session of each agent, by the agent's name. The agent holds its tasks under
 *     this session
 */
public record Roster(int maxAgents, Map<String, String> sessions) {
  public static final int MAX_AGENTS = 200;
  public static final Roster EMPTY = new Roster(MAX_AGENTS, Map.of());

  private static final int MAX_NAME = 64;

  /**
   * Reserved words with a special meaning in a list of recipients or voters. They cannot be names.
   */
  private static final List<String> KEYWORDS = List.of("all", "current");

  public Roster {
    sessions = Collections.unmodifiableSortedMap(new TreeMap<>(sessions));
    if (maxAgents < Math.max(1, sessions.size()) || maxAgents > MAX_AGENTS) {
      throw new SwarmException(
          "maxAgents %s does not fit a swarm of %s; choose %s to %s"
              .formatted(
                  maxAgents,
                  Plural.of(sessions.size(), "agent"),
                  Math.max(1, sessions.size()),
                  MAX_AGENTS));
    }
  }

  /** Returns whether an agent or a swarm can have this name. */
  public static boolean isName(String name) {
    return Names.isValid(name, MAX_NAME, "._-") && !KEYWORDS.contains(name);
  }

  /** Returns the name of an agent or a swarm if it is valid, and throws otherwise. */
  public static String checkName(String what, String name) {
    if (!isName(name)) {
      throw new SwarmException(
          "'%.100s' cannot be the name of %s; use 1 to %s letters, digits, '.', '_' or '-', but not 'all' or 'current'"
              .formatted(name, what, MAX_NAME));
    }
    return name;
  }

  public Optional<String> sessionOf(String agent) {
    return Optional.ofNullable(sessions.get(agent));
  }

  /** Adds an agent. An agent that is already a member keeps its existing session. */
  public Roster admit(String agent, String session) {
    Map<String, String> more = new LinkedHashMap<>(sessions);
    more.putIfAbsent(agent, session);
    if (more.size() > maxAgents) {
      throw new SwarmException(
          "the swarm is full with %s; raise maxAgents with swarm_init, or wait until an agent leaves or its lease ends"
              .formatted(Plural.of(maxAgents, "agent")));
    }
    return new Roster(maxAgents, more);
  }

  /** Removes the agents whose sessions have ended. */
  public Roster without(Set<String> endedSessions) {
    Map<String, String> rest = new LinkedHashMap<>(sessions);
    rest.values().removeAll(endedSessions);
    return new Roster(maxAgents, rest);
  }
}
