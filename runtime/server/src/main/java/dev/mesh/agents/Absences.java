package dev.mesh.agents;

import dev.mesh.json.JsonValues;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.WriteOptions;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.task.calls.WorkerAdmin;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the agents that are gone or have left. A ledger cannot tell them from busy workers, so
 * {@link KnownWorkers} corrects its answers.
 */
public record Absences(AgentHost mesh) {
  /** A ledger lists a silent program for a minute, and its last claim may wait for 45 s. */
  private static final Duration DEPARTURE_TTL = Duration.ofMinutes(2);

  /** The most swarms that are searched. Each costs a read of the nearest replica. */
  private static final int MAX_SWARMS = 1_000;

  /** After this time, the ledgers' answers are shown as they are. */
  private static final long TIMEOUT_MILLIS = 1_000;

  private static final String PREFIX = SwarmKeys.namespace("");

  /** The stored note that an agent has left. */
  record Departure(String name, String instance) {}

  /**
   * Returns an agent's id as a worker. It outlasts the sessions, and so does the agent's record.
   */
  public static WorkerName idOf(String agent, String swarm) {
    return WorkerName.of(new PeerId(agent), Optional.of(SwarmKeys.namespace(swarm)), true);
  }

  /** Takes back the note of an earlier departure. Never fails. */
  public CompletionStage<?> noteArrival(String agent, String swarm) {
    return mesh.memory(SwarmKeys.DEPARTURES)
        .delete(idOf(agent, swarm).text())
        .exceptionally(failure -> null);
  }

  /** Notes that an agent's session was closed. Never fails: a full memory keeps no agent in. */
  public CompletionStage<?> noteDeparture(String agent, String swarm) {
    WorkerName id = idOf(agent, swarm);
    return mesh.memory(SwarmKeys.DEPARTURES)
        .write(
            id.text(),
            JsonValues.write(new Departure(agent, id.instance())).toArray(),
            WriteOptions.ALWAYS.expiringIn(DEPARTURE_TTL))
        .exceptionally(failure -> null);
  }

  /** Asks the ledgers for their workers, and marks the absent agents among them. */
  public CompletionStage<KnownWorkers> workers(WorkerAdmin ledgers) {
    return ledgers.list().thenCompose(all -> among(all).thenApply(it -> KnownWorkers.of(all, it)));
  }

  private CompletionStage<List<WorkerName>> among(Answer.Workers all) {
    Set<String> programs =
        all.workers().stream()
            .filter(it -> it.id().isOutside())
            .map(it -> it.id().name())
            .collect(Collectors.toSet());
    return programs.isEmpty()
        ? CompletableFuture.completedStage(List.of())
        : gone(programs)
            .thenCombine(left(), (gone, left) -> Stream.concat(gone, left).toList())
            .exceptionally(failure -> List.of())
            .toCompletableFuture()
            .completeOnTimeout(List.of(), TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private CompletionStage<Stream<WorkerName>> left() {
    return mesh.memory(SwarmKeys.DEPARTURES)
        .listAll("", Consistency.STALE)
        .thenApply(entries ->
            entries.stream()
                .map(it -> JsonValues.read(it.entry().value(), Departure.class))
                .map(it -> new WorkerName(it.name(), it.instance(), true)));
  }

  private CompletionStage<Stream<WorkerName>> gone(Set<String> programs) {
    return mesh.namespaces(PREFIX, Optional.empty(), "", MAX_SWARMS, Consistency.STALE)
        .thenCompose(swarms -> Stages.each(swarms, it -> goneIn(it, programs)))
        .thenApply(swarms -> swarms.stream().flatMap(List::stream));
  }

  /** Returns the agents of a swarm that are gone. */
  private CompletionStage<List<WorkerName>> goneIn(String namespace, Set<String> programs) {
    return mesh.memory(namespace)
        .get(SwarmKeys.ROSTER, Consistency.STALE)
        .thenApply(found -> found.map(it -> JsonValues.read(it.value(), Roster.class)))
        .thenApply(roster -> roster.orElse(Roster.EMPTY).sessions())
        .thenCompose(sessions ->
            sessions.keySet().stream().noneMatch(programs::contains)
                ? CompletableFuture.completedStage(List.<WorkerName>of())
                : new Presence(mesh, mesh.memory(namespace))
                    .read()
                    .thenApply(seen ->
                        sessions.keySet().stream()
                            .filter(name -> seen.isGone(sessions.get(name)))
                            .map(name -> idOf(name, namespace.substring(PREFIX.length())))
                            .toList()))
        .exceptionally(failure -> List.of()); // an admin can write anything to such a namespace
  }
}
