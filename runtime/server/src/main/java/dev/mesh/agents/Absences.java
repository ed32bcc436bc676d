package dev.mesh.agents;

import dev.mesh.agents.KnownWorkers.Absent;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  /** An agent that is gone has been silent for longer than this. */
  private static final long GONE_SILENT_MILLIS = 3_000;

  /** The most swarms that are searched. Each costs a read of the nearest replica. */
  private static final int MAX_SWARMS = 1_000;

  /** After this time, the ledgers' answers are shown as they are. */
  private static final long TIMEOUT_MILLIS = 1_000;

  private static final String PREFIX = SwarmKeys.namespace("");

  /** The stored note that an agent has left. It has no session, which would be a secret. */
  record Departure(String name, String instance, long leftMillis) {}

  /** Notes that an agent's session was closed. Never fails: a full memory keeps no agent in. */
  public CompletionStage<?> noteDeparture(String agent, String session) {
    WorkerName id = nameOf(agent, session);
    Departure note = new Departure(agent, id.instance(), mesh.now().toEpochMilli());
    return mesh.memory(SwarmKeys.DEPARTURES)
        .write(
            id.text(),
            JsonValues.write(note).toArray(),
            WriteOptions.ALWAYS.expiringIn(DEPARTURE_TTL))
        .exceptionally(failure -> null);
  }

  /** Asks the ledgers for their workers, and marks the absent agents among them. */
  public CompletionStage<KnownWorkers> workers(WorkerAdmin ledgers) {
    long askedMillis = mesh.now().toEpochMilli();
    return ledgers
        .list()
        .thenCompose(all -> among(all, askedMillis).thenApply(it -> KnownWorkers.of(all, it)));
  }

  private CompletionStage<List<Absent>> among(Answer.Workers all, long askedMillis) {
    Set<String> programs =
        all.workers().stream()
            .filter(it -> it.id().isOutside())
            .map(it -> it.id().name())
            .collect(Collectors.toSet());
    return programs.isEmpty()
        ? CompletableFuture.completedStage(List.of())
        : gone(programs)
            .thenCombine(left(askedMillis), (gone, left) -> Stream.concat(gone, left).toList())
            .exceptionally(failure -> List.of())
            .toCompletableFuture()
            .completeOnTimeout(List.of(), TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private CompletionStage<Stream<Absent>> left(long askedMillis) {
    return mesh.memory(SwarmKeys.DEPARTURES)
        .listAll("", Consistency.STALE)
        .thenApply(
            entries ->
                entries.stream()
                    .map(it -> JsonValues.read(it.entry().value(), Departure.class))
                    .map(
                        it ->
                            new Absent(
                                new WorkerName(it.name(), it.instance(), true),
                                0,
                                askedMillis - it.leftMillis())));
  }

  private CompletionStage<Stream<Absent>> gone(Set<String> programs) {
    return mesh.namespaces(PREFIX, Optional.empty(), "", MAX_SWARMS, Consistency.STALE)
        .thenCompose(swarms -> Stages.each(swarms, it -> goneIn(it, programs)))
        .thenCompose(
            swarms -> {
              Map<String, String> agents = new HashMap<>();
              swarms.forEach(agents::putAll);
              return agents.isEmpty()
                  ? CompletableFuture.completedStage(Stream.empty())
                  : withTasks(agents);
            });
  }

  /** Returns the names of a swarm's agents that are gone, by their sessions. */
  private CompletionStage<Map<String, String>> goneIn(String namespace, Set<String> programs) {
    return mesh.memory(namespace)
        .get(SwarmKeys.ROSTER, Consistency.STALE)
        .thenApply(found -> found.map(it -> JsonValues.read(it.value(), Roster.class)))
        .thenApply(roster -> roster.orElse(Roster.EMPTY).sessions())
        .thenCompose(
            sessions ->
                sessions.keySet().stream().noneMatch(programs::contains)
                    ? CompletableFuture.completedStage(Map.<String, String>of())
                    : new Presence(mesh, mesh.memory(namespace))
                        .read()
                        .thenApply(
                            seen ->
                                sessions.keySet().stream()
                                    .filter(name -> seen.isGone(sessions.get(name)))
                                    .collect(Collectors.toMap(sessions::get, name -> name))))
        .exceptionally(failure -> Map.of()); // an admin can write anything to such a namespace
  }

  private CompletionStage<Stream<Absent>> withTasks(Map<String, String> agentsBySession) {
    return mesh.workLists()
        .heldUnder(agentsBySession.keySet())
        .thenApply(
            held ->
                agentsBySession.entrySet().stream()
                    .map(
                        it ->
                            new Absent(
                                nameOf(it.getValue(), it.getKey()),
                                held.bySession().getOrDefault(it.getKey(), List.of()).size(),
                                GONE_SILENT_MILLIS)));
  }

  private static WorkerName nameOf(String agent, String session) {
    return WorkerName.of(new PeerId(agent), Optional.of(session), true);
  }
}
