package dev.mesh.operator;

import dev.mesh.client.operator.PeerInfo;
import dev.mesh.client.operator.Upgrade;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Shows the peers and their builds as operators see them. */
public final class PeerViews {
  private static final Set<String> STATUS_WITH_REASON = Set.of("suspect", "failed");
  private static final double NANOS_PER_MILLI = 1e6;

  private PeerViews() {}

  /**
   * Returns all peers that a peer knows, including itself, ordered by id. A registered peer that is
   * down is listed even if its gossip has never arrived, as after a restart of this peer.
   */
  public static List<PeerInfo> peers(PeerState state) {
    SortedMap<PeerId, PeerInfo> peers = new TreeMap<>();
    state.facts().forEach(facts -> peers.put(facts.peer(), peer(facts, state)));
    state.directory().peers().entrySet().stream()
        .filter(it -> !peers.containsKey(it.getKey()))
        .map(it -> peer(factsOf(it.getKey(), it.getValue()), state))
        .filter(it -> !it.status().equals(PeerInfo.UP))
        .forEach(it -> peers.put(new PeerId(it.id()), it));
    return List.copyOf(peers.values());
  }

  private static PeerFacts factsOf(PeerId peer, Directory.PeerEntry entry) {
    Load none = new Load(0, 0, 0, OptionalDouble.empty(), 0);
    return new PeerFacts(
        peer,
        new Version(0, 0),
        entry.address(),
        entry.zone(),
        Set.of(),
        none,
        List.of(),
        Map.of());
  }

  private static PeerInfo peer(PeerFacts facts, PeerState state) {
    SortedMap<String, Double> load = new TreeMap<>();
    load.put("running", (double) facts.load().running());
    load.put("queued", (double) facts.load().queued());
    load.put("slots", (double) facts.load().slots());
    facts.load().cpu().ifPresent(cpu -> load.put("cpu", cpu));
    Optional<PeerObservation> observation = state.healthReport().observation(facts.peer());
    String status = status(facts, state);
    return new PeerInfo(
        facts.peer().value(),
        facts.address(),
        facts.zone(),
        status,
        observation.filter(it -> STATUS_WITH_REASON.contains(status)).map(PeerViews::reason),
        observation.flatMap(PeerObservation::latency).map(it -> it.toNanos() / NANOS_PER_MILLI),
        facts.capabilities().stream().sorted().toList(),
        load,
        Optional.ofNullable(state.reputations().get(facts.peer())),
        facts.neighbours().stream().map(PeerId::value).toList());
  }

  /**
   * Returns a peer's status. An unregistered peer has left, unless it is still joining. The local
   * peer does not monitor itself, and is always reported as up.
   */
  private static String status(PeerFacts facts, PeerState state) {
    PeerId peer = facts.peer();
    Health health = state.health().get(peer);
    Directory directory = state.directory();
    boolean registered = !directory.isFounded() || directory.peers().containsKey(peer);
    if (!peer.equals(state.self()) && state.hasStopped(peer, facts.version().incarnation())) {
      return registered ? "stopped" : PeerInfo.LEFT;
    } else if (peer.equals(state.self()) || (registered && health == null)) {
      return PeerInfo.UP;
    }
    return registered || health == Health.UP ? GroupViews.text(health) : PeerInfo.LEFT;
  }

  private static String reason(PeerObservation observation) {
    String silent =
        observation
            .silent()
            .map(time -> "; no answer to this peer for %d s".formatted(time.toSeconds()))
            .orElse("");
    return "reported by %s%s".formatted(observation.by(), silent);
  }

  static Upgrade upgrade(Directory directory) {
    FeatureLevels levels = directory.levels();
    Set<PeerId> registered = directory.peers().keySet();
    return new Upgrade(
        levels.current(),
        levels.held(),
        awaited(levels, registered),
        registered.stream().map(it -> build(it, levels)).toList());
  }

  private static Upgrade.Peer build(PeerId peer, FeatureLevels levels) {
    Optional<Build> build = Optional.ofNullable(levels.builds().get(peer));
    return new Upgrade.Peer(
        peer.value(),
        build.map(Build::version),
        build.map(Build::minLevel),
        build.map(Build::maxLevel));
  }

  /** Says what the level waits for. */
  private static String awaited(FeatureLevels levels, Set<PeerId> registered) {
    int common = levels.commonLevel(registered);
    List<PeerId> behind = levels.behind(registered);
    if (levels.held()) {
      return "the level is held, so peers can go back to any build that supports it; "
          + (common > levels.current()
              ? "'mesh upgrade --release' raises it to %d for good".formatted(common)
              : "'mesh upgrade --release' ends the hold");
    } else if (levels.isRising()) {
      List<PeerId> missing =
          registered.stream().filter(it -> !levels.raise().confirmed().contains(it)).toList();
      return "the level rises to %d when %s have confirmed it; start those that are down"
          .formatted(levels.raise().target(), missing);
    } else if (!behind.isEmpty()) {
      return ("the level rises for good when %s run the newer build, too; 'mesh upgrade --hold'"
              + " keeps the way back open")
          .formatted(behind);
    }
    return "no peer has reported a build with a higher level";
  }
}
