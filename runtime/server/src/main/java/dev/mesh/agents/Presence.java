package dev.mesh.agents;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.failures.Failures;
import dev.mesh.json.JsonValues;
import dev.mesh.lock.LockException;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Memory;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.swarm.SwarmKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Knows when the agents of a swarm have last called, and which of them are gone. Thread-safe.
 *
 * <p>The heartbeats of {@code mesh mcp} renew a short session, the <em>pulse</em>, which holds
 * nothing. An agent is gone when its pulse has ended. An agent that sends no heartbeats has no
 * pulse, so it is never gone. Below level 4 nothing is noted, because older peers drop heartbeats.
 */
public final class Presence {
  private static final Duration PULSE_TIMEOUT = Duration.ofSeconds(7);

  /** The calls within this time share one write. */
  private static final long PRECISION_MILLIS = 2_000;

  /** The stored facts of one lease. The entry ends with the lease. */
  public record Sighting(long calledMillis, Optional<String> pulse) {}

  /** The sightings of a swarm by their keys. Each method takes the session of an agent's lease. */
  public record Sightings(Map<String, Sighting> byKey, Set<String> endedPulses) {
    public boolean isGone(String lease) {
      return find(lease).flatMap(Sighting::pulse).filter(endedPulses::contains).isPresent();
    }

    /** Writes an agent's {@code status} and {@code lastSeen}. */
    public ObjectNode put(String lease, ObjectNode json) {
      json.put("status", isGone(lease) ? "gone" : "up");
      find(lease)
          .ifPresent(
              it -> json.put("lastSeen", Instant.ofEpochMilli(it.calledMillis()).toString()));
      return json;
    }

    private Optional<Sighting> find(String lease) {
      return Optional.ofNullable(byKey.get(SwarmKeys.sighting(lease)));
    }
  }

  private final AgentHost mesh;
  private final Memory memory;

  public Presence(AgentHost mesh, Memory memory) {
    this.mesh = mesh;
    this.memory = memory;
  }

  /** Notes a call. A call that promises no heartbeats drops the pulse of an earlier connection. */
  public CompletionStage<?> noteCall(String agent, String lease, boolean sendsHeartbeats) {
    if (!Behaviour.WORKER_VIEWS.isAt(mesh.featureLevel())) {
      return CompletableFuture.completedStage(null);
    }
    long now = mesh.now().toEpochMilli();
    return find(lease)
        .thenCompose(old -> {
          long called =
              old.map(Sighting::calledMillis).filter(it -> now - it < PRECISION_MILLIS).orElse(now);
          return sendsHeartbeats
              ? storeWithPulse(agent, lease, old, called)
              : store(lease, old, new Sighting(called, Optional.empty()));
        });
  }

  /** Renews the pulse, but not the lease. */
  public CompletionStage<Void> noteHeartbeat(String agent, String lease) {
    return find(lease)
        .thenCompose(old ->
            old.isEmpty()
                ? CompletableFuture.completedStage(null)
                : storeWithPulse(agent, lease, old, old.get().calledMillis()));
  }

  private CompletionStage<Void> storeWithPulse(
      String agent, String lease, Optional<Sighting> old, long calledMillis) {
    return old.flatMap(Sighting::pulse)
        .map(pulse -> renewOr(mesh.locks(), pulse, () -> openPulse(agent)))
        .orElseGet(() -> openPulse(agent))
        .thenCompose(pulse -> store(lease, old, new Sighting(calledMillis, Optional.of(pulse))));
  }

  /** Renews a session and returns its id, or that of a replacement if the session has ended. */
  public static CompletionStage<String> renewOr(
      Locks sessions, String session, Supplier<CompletionStage<String>> replacement) {
    return sessions
        .renew(session)
        .thenApply(renewed -> session)
        .exceptionallyCompose(failure ->
            Failures.unwrap(failure) instanceof LockException it
                    && it.code() == LockException.Code.NO_SESSION
                ? replacement.get()
                : CompletableFuture.failedStage(failure));
  }

  private CompletionStage<String> openPulse(String agent) {
    return mesh.locks().open("heartbeats of agent " + agent, PULSE_TIMEOUT);
  }

  /** Needs no compare-and-set: each of two racing writers has a pulse that is alive, or none. */
  private CompletionStage<Void> store(String lease, Optional<Sighting> old, Sighting next) {
    return old.equals(Optional.of(next))
        ? CompletableFuture.completedStage(null)
        : memory
            .write(
                SwarmKeys.sighting(lease),
                JsonValues.write(next).toArray(),
                WriteOptions.ALWAYS.boundTo(lease))
            .thenRun(() -> {});
  }

  private CompletionStage<Optional<Sighting>> find(String lease) {
    return memory
        .get(SwarmKeys.sighting(lease))
        .thenApply(found -> found.map(it -> JsonValues.read(it.value(), Sighting.class)));
  }

  public CompletionStage<Sightings> read() {
    return memory
        .listAll(SwarmKeys.sighting(""), Consistency.LINEARIZABLE)
        .thenCompose(this::checkPulses);
  }

  private CompletionStage<Sightings> checkPulses(List<Listing.Keyed> entries) {
    Map<String, Sighting> byKey =
        entries.stream()
            .collect(
                Collectors.toMap(
                    Listing.Keyed::key, it -> JsonValues.read(it.entry().value(), Sighting.class)));
    return mesh.locks()
        .endedAmong(byKey.values().stream().flatMap(it -> it.pulse().stream()).toList())
        .thenApply(ended -> new Sightings(byKey, ended));
  }
}
