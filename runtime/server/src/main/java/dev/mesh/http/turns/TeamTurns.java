package dev.mesh.http.turns;

import dev.mesh.http.access.Caller;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/**
 * The queues of all teams at one peer. {@link TeamQueue} passes a request through the team's {@link
 * RateBucket} and {@link Window}, and {@link Cost} says how much the request takes of each.
 *
 * <p>The Raft groups serve calls in the order of their arrival. Each team has only a small window
 * of work there, and the rest waits here, so the teams alternate. The window also applies while the
 * other teams seem idle, because they may use the same groups through another peer. Thread-safe.
 */
public final class TeamTurns {
  private final ToIntFunction<String> rates;
  private final BooleanSupplier hasSeveralTeams;

  /** Only an admin's tokens add teams. */
  private final Map<String, TeamQueue> queues = new ConcurrentHashMap<>();

  /**
   * @param rates returns the requests that a team may send in a second, or 0 for any number
   * @param hasSeveralTeams says whether the mesh is known to have more than one team
   */
  public TeamTurns(ToIntFunction<String> rates, BooleanSupplier hasSeveralTeams) {
    this.rates = rates;
    this.hasSeveralTeams = hasSeveralTeams;
  }

  /** Returns the queue of the caller's team; empty if the caller has no team. */
  public Optional<TeamQueue> queueOf(Caller caller) {
    Optional<String> team = caller.scope().flatMap(it -> it.limits().team());
    return team.isEmpty() ? Optional.empty() : Optional.of(named(team.get()));
  }

  TeamQueue named(String team) {
    return queues.computeIfAbsent(team, it -> new TeamQueue(it, rates, this::isShared));
  }

  private boolean isShared() {
    return queues.size() > 1 || hasSeveralTeams.getAsBoolean();
  }
}
