package dev.mesh.mcp.tools;

import dev.mesh.agents.Absences;
import dev.mesh.agents.Presence;
import dev.mesh.http.api.Problem;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Change;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.memory.TypedMemory;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.swarm.AssignedTasks;
import dev.mesh.protocols.swarm.Mailbox;
import dev.mesh.protocols.swarm.Reservations;
import dev.mesh.protocols.swarm.Reservations.Reservation;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.served.ServedPeer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * The state of one swarm (a group of agents), stored in a namespace of the shared memory. Each
 * change is a compare-and-set, so any peer can serve any agent. The rules are in {@code
 * dev.mesh.protocols.swarm}. Thread-safe.
 */
final class Swarm {
  private final String id;
  private final InstantSource clock;
  private final Memory memory;
  private final Locks sessions;
  private final Presence presence;
  private final Absences absences;
  private final TypedMemory<Roster> roster;
  private final TypedMemory<Reservations> reservations;

  Swarm(String id, ServedPeer mesh) {
    this.id = Roster.checkName("a swarm", id);
    this.clock = mesh::now;
    this.memory = mesh.memory(SwarmKeys.namespace(id));
    this.sessions = mesh.locks();
    this.presence = new Presence(mesh, memory);
    this.absences = new Absences(mesh);
    this.roster = TypedMemory.internal(memory, Roster.class);
    this.reservations = TypedMemory.internal(memory, Reservations.class);
  }

  String id() {
    return id;
  }

  Presence presence() {
    return presence;
  }

  /** Notes a heartbeat, if the agent has joined. */
  CompletionStage<?> noteHeartbeat(Agent agent) {
    return sessionOf(agent.name().orElseThrow())
        .thenCompose(lease ->
            lease.isEmpty()
                ? CompletableFuture.completedStage(null)
                : presence.noteHeartbeat(agent.name().orElseThrow(), lease.get()));
  }

  /** Returns an agent's latest session, which may have ended. An agent that has left has none. */
  CompletionStage<Optional<String>> sessionOf(String agent) {
    return storedRoster().thenApply(stored -> stored.sessionOf(agent));
  }

  /** Returns the agents whose sessions are alive. */
  CompletionStage<Roster> agents() {
    return storedRoster().thenCompose(stored -> endedIn(stored).thenApply(stored::without));
  }

  private CompletionStage<Roster> storedRoster() {
    return roster.update(SwarmKeys.ROSTER, Roster.EMPTY, UnaryOperator.identity());
  }

  private CompletionStage<Set<String>> endedIn(Roster stored) {
    return sessions.endedAmong(stored.sessions().values());
  }

  /**
   * Removes the agents whose sessions have ended, and then applies {@code change} to the roster.
   */
  CompletionStage<Roster> updateRoster(UnaryOperator<Roster> change) {
    return storedRoster()
        .thenCompose(this::endedIn)
        .thenCompose(ended ->
            roster.update(SwarmKeys.ROSTER, Roster.EMPTY, it -> change.apply(it.without(ended))));
  }

  /**
   * Renews an agent's session and returns the session's id. An agent without a session joins the
   * swarm.
   */
  CompletionStage<String> renew(String agent, Duration lease) {
    return storedRoster()
        .thenCompose(stored ->
            stored
                .sessionOf(agent)
                .map(session -> Presence.renewOr(sessions, session, () -> join(agent, lease)))
                .orElseGet(() -> join(agent, lease)));
  }

  /** Admits an agent, after dropping the reservations that it had under an earlier lease. */
  private CompletionStage<String> join(String agent, Duration lease) {
    return updateReservations(UnaryOperator.identity())
        .thenCombine(absences.noteArrival(agent, id), (rest, noted) -> rest)
        .thenCompose(rest -> sessions.open("agent %s of swarm %s".formatted(agent, id), lease))
        .thenCompose(opened ->
            updateRoster(it -> it.admit(agent, opened))
                .thenApply(joined -> joined.sessionOf(agent).orElseThrow())
                .whenComplete((session, failure) -> {
                  boolean isUnused =
                      failure == null
                          ? !session.equals(opened)
                          : Problem.of(failure).outcomeKnown();
                  if (isUnused) {
                    sessions.close(opened);
                  }
                }));
  }

  /**
   * Ends an agent's session, so that the agent's tasks are reassigned, and releases the paths that
   * the agent has reserved.
   */
  CompletionStage<?> expel(String agent, String session) {
    return close(agent, session)
        .thenCompose(closed -> updateReservations(it -> it.release(agent, List.of())));
  }

  /**
   * Ends an agent's session, and removes all that the swarm has of the agent but its mailbox. The
   * roster changes last, so a repeated call finishes one that has failed.
   */
  CompletionStage<?> leave(String agent, String session) {
    return expel(agent, session)
        .thenCompose(rest -> updateAssignedTasks(agent, any -> AssignedTasks.NONE))
        .thenCompose(none -> updateRoster(it -> it.without(Set.of(session))));
  }

  private CompletionStage<?> close(String agent, String session) {
    return sessions.close(session).thenCompose(closed -> absences.noteDeparture(agent, id));
  }

  /** Ends the sessions of all agents, and deletes all state. Returns the former agents. */
  CompletionStage<Roster> end() {
    return agents()
        .thenCompose(agents ->
            Stages.each(agents.sessions().entrySet(), it -> close(it.getKey(), it.getValue()))
                .thenCompose(closed -> memory.listAll("", Consistency.LINEARIZABLE))
                .thenCompose(entries -> Stages.each(entries, entry -> memory.delete(entry.key())))
                .thenApply(deleted -> agents));
  }

  /**
   * Drops the reservations that have expired or whose agents have no lease, and then applies {@code
   * change} to the remaining reservations.
   */
  CompletionStage<Reservations> updateReservations(UnaryOperator<Reservations> change) {
    return abandonedReservations()
        .thenCompose(abandoned ->
            reservations.update(
                SwarmKeys.RESERVATIONS,
                Reservations.NONE,
                it -> change.apply(it.without(abandoned).at(clock.millis()))));
  }

  /**
   * Reads the reservations before the roster, so that those of a new agent never look abandoned.
   */
  private CompletionStage<List<Reservation>> abandonedReservations() {
    return reservations
        .get(SwarmKeys.RESERVATIONS)
        .thenCompose(stored ->
            stored.isEmpty()
                ? CompletableFuture.completedStage(List.of())
                : agents().thenApply(stored.get().value()::abandoned));
  }

  /** Returns the reservations of these agents that have not expired. Writes nothing. */
  CompletionStage<Reservations> reservationsOf(Roster agents) {
    return reservations
        .get(SwarmKeys.RESERVATIONS)
        .thenApply(stored -> stored.map(it -> it.value()).orElse(Reservations.NONE))
        .thenApply(all -> all.without(all.abandoned(agents)).at(clock.millis()));
  }

  CompletionStage<AssignedTasks> updateAssignedTasks(
      String agent, UnaryOperator<AssignedTasks> change) {
    return TypedMemory.internal(memory, AssignedTasks.class)
        .update(SwarmKeys.assignedTasks(agent), AssignedTasks.NONE, change);
  }

  CompletionStage<Mailbox> updateMailbox(String agent, UnaryOperator<Mailbox> change) {
    return TypedMemory.internal(memory, Mailbox.class)
        .update(SwarmKeys.mailbox(agent), Mailbox.EMPTY, change);
  }

  /**
   * Completes when an agent has a message, or after {@code wait}. A mailbox's key exists only while
   * there are messages, so it is enough to watch for that key.
   */
  CompletionStage<?> awaitMessage(String agent, Duration wait, ClassicActorSystemProvider system) {
    String key = SwarmKeys.mailbox(agent);
    return memory
        .watch(key)
        .filter(change -> change.kind() == Change.Kind.PUT && change.key().equals(key))
        .takeWithin(wait)
        .runWith(Sink.headOption(), system);
  }
}
