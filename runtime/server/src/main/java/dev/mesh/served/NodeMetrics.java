package dev.mesh.served;

import dev.mesh.Mesh;
import dev.mesh.clock.MeshClock;
import dev.mesh.metrics.Metric;
import dev.mesh.pbft.PbftGroup;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.status.PbftOverview;
import dev.mesh.persistence.serialization.WireTraffic;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.clock.MeshTime;
import dev.mesh.protocols.clock.OwnClocks;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.gossip.LoadSummary;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.task.service.AttemptCounts;
import java.util.EnumMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ExtendedActorSystem;
import scala.jdk.javaapi.CollectionConverters;

/** Measures each {@link Metric} of this peer. A value that is unknown at the moment is absent. */
final class NodeMetrics {
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double PERCENT = 100;

  private final Map<Metric, Double> values = new EnumMap<>(Metric.class);

  private NodeMetrics() {}

  static Map<Metric, Double> of(Optional<Mesh> mesh, ReadOnlyPeriods periods, Store store) {
    NodeMetrics all = new NodeMetrics();
    mesh.ifPresent(all::add);
    all.add(periods);
    all.add(store.stats(), store.sizes());
    return all.values;
  }

  private void add(Mesh mesh) {
    PeerState state = Peer.get(mesh.system()).state();
    put(Metric.CONNECTIVITY, connectivity(state));
    put(Metric.LATENCY, latency(state));
    WireTraffic traffic = WireTraffic.get(mesh.system());
    put(Metric.THROUGHPUT, traffic.sentPerSecond());
    put(Metric.MESSAGES_SENT, traffic.sent());
    AttemptCounts attempts = AttemptCounts.get(mesh.system());
    put(Metric.SUCCEEDED, attempts.runs().succeeded());
    put(Metric.FAILED, attempts.runs().failed());
    put(Metric.BUSY, attempts.runs().busyNanos() / NANOS_PER_MILLI);
    put(Metric.HUNG_THREADS, attempts.slots().hung().size());
    put(Metric.LENT_SLOTS, attempts.slots().lent());
    put(Metric.WITHHELD_SLOTS, attempts.slots().withheld());
    add(MeshClock.get(mesh.system()).time());
    addLoad(state);
    add(PbftOverview.of(mesh.system()));
    addDecisions(mesh.decisions().localCopies().stream().filter(it -> !it.isOpen()).toList());
    addMailboxes((ExtendedActorSystem) mesh.system().classicSystem());
  }

  private void add(MeshTime time) {
    if (time.isSettled()) {
      OwnClocks own = MeshClock.ownClocks();
      put(
          Metric.CLOCK_OFFSET,
          own.wallMillis() - time.millisAt(own.monotonicMillis(), own.wallMillis()));
      put(Metric.WRONG_CLOCKS, time.wrongClocks().size());
    }
  }

  private void add(PbftOverview pbft) {
    pbft.tolerance()
        .ifPresent(faults -> {
          put(Metric.BYZANTINE_TOLERANCE, Math.max(0, faults));
          put(
              Metric.VIEW_CHANGES,
              pbft.running().values().stream().mapToLong(it -> it.own().view()).sum());
          put(Metric.PRIMARIES, pbft.groups().stream().filter(PbftGroup::isPrimary).count());
        });
  }

  private void addDecisions(List<Decision> ended) {
    put(
        Metric.DECISION_LATENCY,
        ended.stream()
            .filter(it -> it.status() != Decision.Status.EXPIRED)
            .mapToLong(it -> it.decidedAtMillis() - it.motion().proposedAtMillis())
            .average());
    put(
        Metric.VOTE_PARTICIPATION,
        ended.stream()
            .mapToDouble(it -> PERCENT * it.votes().size() / it.motion().voters().size())
            .average());
  }

  private void addLoad(PeerState state) {
    Set<PeerId> live = state.healthReport().present();
    List<PeerFacts> facts = state.facts().stream().filter(it -> live.contains(it.peer())).toList();
    LoadSummary.of(facts.stream().map(PeerFacts::load).toList())
        .ifPresent(load -> {
          put(Metric.PEERS, facts.size());
          put(Metric.SLOTS, facts.stream().mapToLong(it -> it.load().slots()).sum());
          put(Metric.RUNNING, facts.stream().mapToLong(it -> it.load().running()).sum());
          put(Metric.RESOURCE_UTILISATION, PERCENT * load.utilisation());
          put(Metric.LOAD_VARIANCE, load.variance());
          put(Metric.LOAD_VARIANCE_ROOT, Math.sqrt(load.variance()));
          put(Metric.HOTSPOTS, load.hotspots());
        });
    facts.stream()
        .filter(it -> it.peer().equals(state.self()))
        .forEach(it -> put(Metric.MIGRATION_FREQUENCY, it.load().moved()));
  }

  private void addMailboxes(ExtendedActorSystem system) {
    IntSummaryStatistics lengths = new IntSummaryStatistics();
    countMessages(system.systemGuardian(), lengths);
    put(Metric.MAILBOX_MESSAGES, lengths.getSum());
    put(Metric.LONGEST_MAILBOX, lengths.getMax());
  }

  /**
   * Walks the tree of actors. It uses Pekko's internal API, because the public one does not show
   * mailboxes.
   */
  private static void countMessages(ActorRef actor, IntSummaryStatistics lengths) {
    if (actor instanceof ActorRefWithCell local) {
      lengths.accept(local.underlying().numberOfMessages());
      for (ActorRef child : CollectionConverters.asJava(local.children())) {
        countMessages(child, lengths);
      }
    }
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
    put(Metric.READ_ONLY_PERIODS, periods.count());
    periods.last().ifPresent(length -> put(Metric.PARTITION_RESILIENCE, length.toMillis()));
    put(Metric.ELECTIONS, periods.leaderChanges());
  }

  private void add(Store.Stats stats, Store.Sizes sizes) {
    put(Metric.SYNCS, stats.syncs());
    put(Metric.SYNC_TIME, stats.syncNanos() / NANOS_PER_MILLI);
    put(Metric.WRITTEN, stats.bytes());
    put(Metric.WAITING, stats.waitingBytes());
    put(Metric.FILES, sizes.files());
    put(Metric.MEMTABLES, sizes.memtables());
    put(Metric.COMPACTION, sizes.pendingCompaction());
  }

  private void put(Metric metric, Number value) {
    values.put(metric, value.doubleValue());
  }

  private void put(Metric metric, OptionalDouble value) {
    value.ifPresent(known -> put(metric, known));
  }
}
