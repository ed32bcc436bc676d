package dev.mesh.peer.state;

import dev.mesh.events.PeerMode;
import dev.mesh.peer.state.PeerUpdate.PartitionJudged;
import dev.mesh.peer.state.PeerUpdate.ReputationsChanged;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.gossip.Gossip;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.raft.Role;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * A read-only view of one peer, for code that has no mailbox: HTTP, the command line, applications,
 * and callbacks that run on other threads. The actors of the protocols get the same information as
 * messages from {@link PeerUpdates}. Thread-safe.
 */
@API(status = API.Status.DEPRECATED)
public final class PeerState {
  /**
   * The peer's mode, and the reason for it.
   *
   * @param detail what the peer waits for, or why it is read-only; empty in normal mode
   */
  public record Condition(PeerMode mode, String detail) {}

  /** A tree of facts, and the same facts as a list sorted by peer id. */
  private record SortedFacts(HashTree<PeerFacts> tree, List<PeerFacts> list) {}

  private final PeerId self;
  private final long incarnation;
  private final Supplier<Optional<String>> diskFullReason;
  private final Map<GroupId, GroupStatus> groups = new ConcurrentHashMap<>();
  private volatile Condition condition =
      new Condition(PeerMode.STARTING, "the peer has just begun");
  private volatile Directory directory = Directory.EMPTY;
  private volatile HealthReport healthReport = HealthReport.NONE;
  private volatile Map<PeerId, Long> stopping = Map.of();
  private volatile PartitionJudged partition = PartitionJudged.NOT_JUDGED;
  private volatile HashTree<PeerFacts> facts = HashTree.empty();
  private volatile SortedFacts sortedFacts = new SortedFacts(facts, List.of());
  private volatile Set<PeerId> doubtful = Set.of();
  private volatile List<PeerId> neighbours = List.of();
  private volatile ReputationsChanged reputations = ReputationsChanged.NONE;

  PeerState(PeerId self, long incarnation, Supplier<Optional<String>> diskFullReason) {
    this.self = self;
    this.incarnation = incarnation;
    this.diskFullReason = diskFullReason;
  }

  void apply(PeerUpdate update) {
    switch (update) {
      case PeerUpdate.ReplicaChanged it -> groups.put(it.status().group(), it.status());
      case PeerUpdate.ReplicaRemoved it -> groups.remove(it.group());
      case PeerUpdate.ConditionChanged it -> condition = new Condition(it.mode(), it.detail());
      case PeerUpdate.DirectoryChanged it -> directory = it.directory();
      case PeerUpdate.HealthChanged it -> healthReport = it.report();
      case PeerUpdate.PeersStopping it -> stopping = it.incarnations();
      case PartitionJudged it -> partition = it;
      case PeerUpdate.FactsChanged it -> facts = it.facts();
      case PeerUpdate.NeighboursChanged it -> neighbours = it.neighbours();
      case PeerUpdate.DoubtsChanged it -> doubtful = it.doubtful();
      case ReputationsChanged it -> reputations = it;
    }
  }

  public PeerId self() {
    return self;
  }

  /** Returns the number of this run of the peer; it grows with every start on the same folder. */
  public long incarnation() {
    return incarnation;
  }

  /** Returns the peer's mode and the reason for it. A peer whose disk is full is read-only. */
  public Condition condition() {
    Condition now = condition;
    return now.mode() == PeerMode.NORMAL
        ? diskFullReason.get().map(why -> new Condition(PeerMode.READ_ONLY, why)).orElse(now)
        : now;
  }

  /** Returns why this peer refuses writes, if it does. */
  public Optional<String> refusal() {
    Condition now = condition();
    return now.mode() == PeerMode.READ_ONLY
        ? Optional.of("this peer is read-only: " + now.detail())
        : Optional.empty();
  }

  /**
   * Returns the latest directory that this peer knows; version 0 until the mesh has created its
   * directory.
   */
  public Directory directory() {
    return directory;
  }

  /** Returns the registered peers; none until this peer belongs to a mesh. */
  public Set<PeerId> registry() {
    return directory.peers().keySet();
  }

  /** Returns the status of each replica that this peer holds. */
  public Map<GroupId, GroupStatus> groups() {
    return Map.copyOf(groups);
  }

  /** Returns the status of this peer's replica of a group; empty if it holds none. */
  public Optional<GroupStatus> group(GroupId group) {
    return Optional.ofNullable(groups.get(group));
  }

  /** Returns the groups that this peer leads as far as it knows, each with its applied index. */
  public Map<GroupId, Long> groupsLed() {
    return groups.values().stream()
        .filter(status -> status.role() == Role.LEADER)
        .collect(
            Collectors.toUnmodifiableMap(
                GroupStatus::group, status -> status.log().appliedIndex()));
  }

  /** Returns the health of other registered peers, see {@link HealthReport}. */
  public Map<PeerId, Health> health() {
    return healthReport.health();
  }

  /** Returns all results of the failure detector. */
  public HealthReport healthReport() {
    return healthReport;
  }

  /** Returns the peers that have announced their shutdown, each with the incarnation that stops. */
  public Map<PeerId, Long> stoppedIncarnations() {
    return stopping;
  }

  /** Returns whether a peer has announced the end of this incarnation or of a later one. */
  public boolean hasStopped(PeerId peer, long ofIncarnation) {
    return ofIncarnation <= stopping.getOrDefault(peer, Long.MIN_VALUE);
  }

  /**
   * Returns the cluster members that this peer reaches, according to the partition judge's latest
   * result.
   */
  public Set<PeerId> reachable() {
    return partition.reachable();
  }

  /**
   * Returns the facts that each peer publishes about itself, in the order of peer ids. Includes
   * this peer.
   */
  public List<PeerFacts> facts() {
    SortedFacts sorted = sortedFacts;
    HashTree<PeerFacts> latest = facts;
    if (sorted.tree() != latest) {
      sorted = new SortedFacts(latest, Gossip.sorted(latest));
      sortedFacts = sorted;
    }
    return sorted.list();
  }

  /** Returns the same facts as {@link #facts}, in the hash tree that gossip uses. */
  public HashTree<PeerFacts> factsTree() {
    return facts;
  }

  /** Backs {@link PeerUpdates#doubtful}; the public methods of this class are promised. */
  Set<PeerId> doubtful() {
    return doubtful;
  }

  /** Returns this peer's neighbours in the overlay. */
  public List<PeerId> neighbours() {
    return neighbours;
  }

  /**
   * Returns the reputation (0 to 1) of each peer, including this peer. Unknown peers are absent.
   */
  public Map<PeerId, Double> reputations() {
    return reputations.scores();
  }

  /** Returns this peer's own observations of others, which gossip passes on. */
  public Map<PeerId, Double> opinions() {
    return reputations.opinions();
  }
}
