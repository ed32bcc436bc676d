package dev.mesh.http.api;

import dev.mesh.alerts.Alert;
import dev.mesh.alerts.Alerts;
import dev.mesh.alerts.FailureReport;
import dev.mesh.clock.MeshClock;
import dev.mesh.decision.Decisions;
import dev.mesh.events.MeshEvents;
import dev.mesh.events.PeerMode;
import dev.mesh.lock.Locks;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Memory;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.WorkLists;
import dev.mesh.task.schedule.Schedules;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * The interface between the HTTP server and its peer. The server keeps running while the peer
 * replaces its actor system; during that time, the methods that return an {@link Optional} return
 * an empty value. Implementations are thread-safe and do not block.
 */
public interface MeshApi {

  /** Returns the current state of the peer. */
  Health health();

  /** Returns the actor system that runs the peer's streams; empty while the peer starts. */
  Optional<ClassicActorSystemProvider> system();

  /** Returns mesh time; this machine's own time while the peer starts. */
  default Instant now() {
    return system().map(it -> MeshClock.get(it).instant()).orElseGet(Instant::now);
  }

  /** Returns all peers that this peer knows, including itself, ordered by id. */
  List<Peer> peers();

  /**
   * Returns the latest events that this peer has recorded. The events are kept when the peer
   * replaces its actor system.
   */
  MeshEvents events();

  /** Returns the metrics that this peer has measured. Unknown values are absent. */
  Map<Metric, Double> metrics();

  /** Reports on this peer's metrics over the last {@code timeframe}. */
  CompletionStage<Report> report(Duration timeframe);

  JobApi jobs();

  /**
   * Rebalances the group leaders and searches for missing overlay neighbours. Returns a description
   * of each change; empty while the peer starts.
   */
  Optional<CompletionStage<List<String>>> optimize();

  /** Returns the tasks of the mesh; empty while the peer starts. */
  Optional<Tasks> tasks();

  /**
   * Returns the counts of the tasks for a status or a scrape, which must neither hang nor fail. The
   * result is empty unless all ledgers answer within two seconds.
   */
  default CompletionStage<Optional<TaskCounts>> countsIfQuick() {
    return tasks()
        .map(it -> it.counts().thenApply(Optional::of))
        .orElse(CompletableFuture.completedStage(Optional.empty()))
        .exceptionally(failure -> Optional.empty())
        .toCompletableFuture()
        .completeOnTimeout(Optional.empty(), 2, TimeUnit.SECONDS);
  }

  /** Returns the signs that work does not get done. The stage neither hangs nor fails. */
  default CompletionStage<Alerts> alerts() {
    return CompletableFuture.completedStage(Alerts.unknown(Alert.Type.values()));
  }

  /** Groups the newest failed tasks by their errors; empty while the peer starts. */
  default Optional<CompletionStage<FailureReport>> failures() {
    return Optional.empty();
  }

  /** Returns false once the peer has begun to stop, although it still answers requests. */
  default boolean isStaying() {
    return true;
  }

  /** Returns the schedules; empty while the peer starts. */
  Optional<Schedules> schedules();

  /**
   * Returns one namespace of the shared memory; empty while the peer starts.
   *
   * @throws dev.mesh.memory.MemoryException if the name is empty or too long
   */
  Optional<Memory> memory(String namespace);

  /**
   * Lists namespaces of the shared memory, without any check of rights; empty while the peer
   * starts.
   */
  default Optional<CompletionStage<List<String>>> namespaces(
      NamespaceSearch query, Consistency consistency) {
    return Optional.empty();
  }

  /** Returns the lists of task groups and claimed tasks; empty while the peer starts. */
  default Optional<WorkLists> workLists() {
    return Optional.empty();
  }

  /** Returns the sessions and locks; empty while the peer starts. */
  Optional<Locks> locks();

  /** Returns the decisions; empty while the peer starts. */
  Optional<Decisions> decisions();

  /** Returns the replication groups; empty while the peer starts. */
  Optional<ConsensusApi> consensus();

  /** Finds out what is wrong with the mesh; empty while the peer starts. */
  Optional<CompletionStage<Diagnosis>> diagnose();

  /** Returns the services for backups and stack traces; empty while the peer starts. */
  Optional<OperationsApi> operations();

  /** Returns the registry of peers; empty while the peer starts. */
  Optional<RegistryApi> registry();

  /**
   * Selects the namespaces that begin with {@code prefix}. Shorter names come first.
   *
   * @param except leaves out the namespaces with this prefix
   * @param after the list begins after this name; empty to begin with the first
   */
  record NamespaceSearch(String prefix, Optional<String> except, String after, int limit) {}

  /**
   * The state of the peer.
   *
   * @param peer the id of the peer that answers
   * @param leader the id of the peer that leads group 0, if known
   * @param detail what the peer is waiting for; empty if its mode is {@code NORMAL}
   */
  record Health(PeerMode mode, String peer, Optional<String> leader, Optional<String> detail) {}

  /**
   * A peer as the answering peer sees it. Unknown values are absent.
   *
   * @param address the host and port at which other peers reach this peer
   * @param load the latest load measurements by name: fractions in [0, 1], or counts
   * @param reputation how far the answering peer trusts this peer, in [0, 1]
   * @param neighbours the ids of this peer's overlay neighbours
   */
  record Peer(
      String id,
      String address,
      String zone,
      Liveness liveness,
      List<String> capabilities,
      Map<String, Double> load,
      OptionalDouble reputation,
      List<String> neighbours) {
    public Peer {
      capabilities = List.copyOf(capabilities);
      load = Map.copyOf(load);
      neighbours = List.copyOf(neighbours);
    }
  }

  /**
   * A peer's status according to the failure detector.
   *
   * @param status up, suspect, failed, stopped or left
   * @param why if the status is suspect or failed: which peer reported this status, and what the
   *     reporter observed
   * @param latency the mean round-trip time of heartbeats, if the answering peer observes this peer
   */
  record Liveness(String status, Optional<String> why, Optional<Duration> latency) {}
}
