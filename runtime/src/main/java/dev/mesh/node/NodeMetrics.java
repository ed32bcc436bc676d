package dev.mesh.node;

import dev.mesh.Mesh;
import dev.mesh.http.api.Metric;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.serialization.WireTraffic;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.gossip.LoadSummary;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * The metrics of this peer: connectivity, latency, traffic, load, decisions, read-only periods and
 * leader changes. To add a metric, add it to one of the {@code add} methods.
 */
final class NodeMetrics {
  private static final String NETWORK = "network";
  private static final String LOAD = "load";
  private static final String CONSENSUS = "consensus";
  private static final double MILLIS = 1e-3;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double PERCENT = 100;

  private final List<Metric> metrics = new ArrayList<>();

  private NodeMetrics() {}

  static List<Metric> of(Optional<Mesh> mesh, ReadOnlyPeriods periods) {
    NodeMetrics all = new NodeMetrics();
    mesh.ifPresent(all::add);
    all.add(periods);
    return List.copyOf(all.metrics);
  }

  private void add(Mesh mesh) {
    add(mesh.state());
    add(WireTraffic.get(mesh.system()));
    addDecisions(mesh.decisions().localCopies().stream().filter(it -> !it.isOpen()).toList());
  }

  private void addDecisions(List<Decision> ended) {
    ended.stream()
        .filter(it -> it.status() != Decision.Status.EXPIRED)
        .mapToLong(it -> it.decidedAtMillis() - it.motion().proposedAtMillis())
        .average()
        .ifPresent(
            millis ->
                gauge(
                    CONSENSUS,
                    "decisionLatencyMs",
                    "mesh_decision_latency_seconds",
                    MILLIS,
                    "Mean time from a proposal to its approval or rejection, over the kept decisions.",
                    millis));
    ended.stream()
        .mapToDouble(it -> PERCENT * it.votes().size() / it.motion().voters().size())
        .average()
        .ifPresent(
            percent ->
                gauge(
                    CONSENSUS,
                    "voteParticipationPercent",
                    "mesh_vote_participation_ratio",
                    1 / PERCENT,
                    "Mean share of the voters that have voted, over the kept decisions with an outcome.",
                    percent));
  }

  private void add(PeerState state) {
    addLoad(state);
    connectivity(state)
        .ifPresent(
            percent ->
                gauge(
                    NETWORK,
                    "connectivityPercent",
                    "mesh_connectivity_ratio",
                    1 / PERCENT,
                    "Share of the registered peers that this peer reaches, itself included.",
                    percent));
    latency(state)
        .ifPresent(
            millis ->
                gauge(
                    NETWORK,
                    "latencyMs",
                    "mesh_latency_seconds",
                    MILLIS,
                    "Mean round-trip time of heartbeats.",
                    millis));
  }

  private void addLoad(PeerState state) {
    Set<PeerId> live = state.healthReport().present();
    List<PeerFacts> facts = state.facts().stream().filter(it -> live.contains(it.peer())).toList();
    LoadSummary.of(facts.stream().map(PeerFacts::load).toList()).ifPresent(this::add);
    facts.stream()
        .filter(it -> it.peer().equals(state.self()))
        .forEach(it -> addMoved(it.load().moved()));
  }

  private void add(LoadSummary load) {
    gauge(
        LOAD,
        "utilisationPercent",
        "mesh_slots_used_ratio",
        1 / PERCENT,
        "Share of the slots for tasks that are in use, over all peers.",
        PERCENT * load.utilisation());
    gauge(
        LOAD,
        "variance",
        "mesh_load_variance",
        1,
        "Variance of the peers' loads; a load is a peer's number of tasks per slot.",
        load.variance());
    gauge(
        LOAD,
        "hotspots",
        "mesh_load_hotspots",
        1,
        "Peers where tasks wait although another peer has a free slot.",
        load.hotspots());
  }

  private void addMoved(long tasks) {
    metrics.add(
        new Metric(
            LOAD,
            "tasksMoved",
            "mesh_tasks_moved_total",
            1,
            Metric.Type.COUNTER,
            "Tasks that this peer had not begun and another peer has taken over.",
            tasks));
  }

  private void add(WireTraffic traffic) {
    traffic
        .sentPerSecond()
        .ifPresent(
            rate ->
                gauge(
                    NETWORK,
                    "messagesPerSecond",
                    "mesh_messages_per_second",
                    1,
                    "Messages that this peer's actors send, without the streams between replicas.",
                    rate));
    metrics.add(
        new Metric(
            NETWORK,
            "messagesSent",
            "mesh_messages_sent_total",
            1,
            Metric.Type.COUNTER,
            "Messages that this peer's actors have sent, without the streams between replicas.",
            traffic.sent()));
  }

  /**
   * Returns the share of registered peers that this peer reaches; empty before the first heartbeat.
   */
  private static OptionalDouble connectivity(PeerState state) {
    Set<PeerId> registry = state.directory().peers().keySet();
    HealthReport report = state.healthReport();
    boolean started = !report.health().isEmpty() || registry.equals(Set.of(state.self()));
    if (!state.directory().isFounded() || !started) {
      return OptionalDouble.empty();
    }
    Set<PeerId> unheard = report.unheard().getOrDefault(state.self(), Set.of());
    long reached =
        registry.stream()
            .filter(peer -> !unheard.contains(peer))
            .filter(peer -> report.health().get(peer) != Health.FAILED)
            .count();
    return OptionalDouble.of(PERCENT * reached / registry.size());
  }

  private static OptionalDouble latency(PeerState state) {
    return state.healthReport().observations().stream()
        .map(PeerObservation::latency)
        .flatMap(Optional::stream)
        .mapToDouble(latency -> latency.toNanos() / NANOS_PER_MILLI)
        .average();
  }

  private void add(ReadOnlyPeriods periods) {
    metrics.add(
        new Metric(
            NETWORK,
            "readOnlySpells",
            "mesh_read_only_spells_total",
            1,
            Metric.Type.COUNTER,
            "How often this peer became read-only because it reached no majority.",
            periods.count()));
    periods
        .last()
        .map(Duration::toMillis)
        .ifPresent(
            millis ->
                gauge(
                    NETWORK,
                    "recoveryMs",
                    "mesh_recovery_seconds",
                    MILLIS,
                    "Length of the last period in which this peer was read-only.",
                    millis));
    metrics.add(
        new Metric(
            CONSENSUS,
            "leaderChanges",
            "mesh_leader_changes_total",
            1,
            Metric.Type.COUNTER,
            "How often a group of this peer got a new leader, or its leader a new term.",
            periods.leaderChanges()));
  }

  private void gauge(
      String area, String name, String exported, double scale, String help, double value) {
    metrics.add(new Metric(area, name, exported, scale, Metric.Type.GAUGE, help, value));
  }
}
