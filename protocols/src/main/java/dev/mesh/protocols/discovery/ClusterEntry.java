package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.discovery.ClusterView.Standing;
import dev.mesh.protocols.discovery.Discovery.Effect;
import dev.mesh.protocols.partition.Verdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Brings a peer into the Pekko cluster of its mesh, and never forms a second cluster while one is
 * running. {@link Discovery} updates what this class knows, then calls {@link #decide}.
 *
 * <ul>
 *   <li><b>Wait</b>: a peer stays outside while it is not on the majority side ({@link
 *       dev.mesh.protocols.partition.PartitionJudge}), because that side would remove it again. If
 *       it has quarantined another peer, it replaces its actor system instead: a quarantine lasts
 *       until one of the two systems ends, and a peer with the majority stays.
 *   <li><b>Join</b>: if another peer is in a cluster, this peer joins through that peer.
 *   <li><b>Form</b>: if no peer is in a cluster, all vote for the registered peer with the lowest
 *       id on the majority side. A peer forms the cluster when a majority has voted for it. A peer
 *       that changes its vote abstains first, until other peers no longer count the old vote. By
 *       then, the abstaining peer has heard of any cluster that was formed with the old vote. A
 *       peer does not vote while a member that it was joining is late with its hellos, but is still
 *       on the majority side, or hellos have lagged before.
 *   <li><b>Leave</b>: if the cluster has no majority of the registered peers, and a better (usually
 *       larger) cluster exists without this peer, the actor system is replaced. The new system
 *       joins the better cluster. A new member first gives the others time to learn of it.
 *   <li><b>Follow</b>: a follower ({@link DiscoverySettings#isFollower}) forms no cluster. Without
 *       a majority, it leaves for any other cluster, and draws no other peer to its own.
 * </ul>
 */
final class ClusterEntry {
  private final PeerId self;

  /** Each further attempt to join gets this much more time than the one before. */
  private static final long FIRST_JOIN_RETRY_MILLIS = 1_000;

  private static final long LAGGING_JOIN_RETRY_MILLIS = 20_000;

  /** How many contact time-outs the hellos of a live peer may lag, if it lacks processor time. */
  private static final int LAG_TIMEOUTS = 10;

  private final long contactTimeoutMillis;
  private final boolean isFollower;
  private final Contacts contacts;

  private Optional<FoundedMesh> mesh = Optional.empty();
  private ClusterView cluster = ClusterView.OUTSIDE;
  private Verdict verdict = Verdict.NOT_JUDGED;
  private Set<PeerId> side = Set.of();
  private Set<PeerId> registry = Set.of();

  private OptionalLong startedAtMillis = OptionalLong.empty();

  /** When this peer last tried to join or form a cluster. */
  private OptionalLong triedAtMillis = OptionalLong.empty();

  /**
   * When this peer first noticed a better cluster to which it does not belong; empty while there is
   * none.
   */
  private OptionalLong outdoneSinceMillis = OptionalLong.empty();

  /** The cluster members that this peer last heard from outside. */
  private List<PeerId> lastMembers = List.of();

  /** Until when the hellos of {@link #lastMembers} may only be lagging. */
  private long mayLagUntilMillis = Long.MIN_VALUE;

  /** The registered peers that have named this actor system as a member of their cluster. */
  private final Set<PeerId> confirmedBy = new HashSet<>();

  private Optional<PeerId> vote = Optional.empty();
  private long abstainsUntilMillis = Long.MIN_VALUE;

  /** The number of attempts to join the cluster. */
  private int joins;

  /** The address of the last actor system that this one has quarantined before joining. */
  private Optional<String> quarantined = Optional.empty();

  private boolean restarting;
  private String status = "starting";

  ClusterEntry(PeerId self, DiscoverySettings settings, Contacts contacts) {
    this.self = self;
    this.contactTimeoutMillis = settings.contactTimeoutMillis();
    this.isFollower = settings.isFollower();
    this.contacts = contacts;
  }

  void updateMesh(Optional<FoundedMesh> latest) {
    mesh = latest;
  }

  void updateCluster(ClusterView latest) {
    cluster = latest;
  }

  void updateVerdict(Verdict latest, Set<PeerId> latestSide) {
    verdict = latest;
    side = latestSide;
  }

  void updateRegistry(Set<PeerId> latest) {
    registry = new TreeSet<>(latest);
  }

  void updateQuarantined(String address) {
    if (isOutside()) {
      quarantined = Optional.of(address);
    }
  }

  /** Returns a human-readable status: what this peer is doing or waiting for. */
  String status() {
    return status;
  }

  /** Returns the registered peers, or the founders of the mesh while the registry is unknown. */
  Collection<PeerId> registeredPeers() {
    return registry.isEmpty()
        ? mesh.map(known -> known.founders().members()).orElse(List.of())
        : registry;
  }

  /**
   * Returns the registered peers and the cluster's members; empty while the registry is unknown.
   */
  Optional<Set<PeerId>> currentPeers() {
    Set<PeerId> peers = new HashSet<>(registry);
    peers.addAll(cluster.members());
    return registry.isEmpty() ? Optional.empty() : Optional.of(peers);
  }

  /** Returns whether this actor system has not been a member of a cluster yet. */
  boolean isOutside() {
    return cluster.standing() == Standing.OUTSIDE;
  }

  /** Returns whether this peer is in a cluster with a majority of the registered peers. */
  boolean isSettled() {
    return mesh.isPresent() && isMajority(clusterMates());
  }

  /**
   * Returns the reachable registered peers in this peer's cluster, including this peer. Omits any
   * other peer whose last hello reports a cluster without this peer. In that case, the local view
   * still shows an earlier run of the other peer.
   */
  private List<PeerId> clusterMates() {
    Set<PeerId> mates = new HashSet<>(cluster.reachable());
    hellosOfMesh().stream()
        .filter(hello -> !hello.cluster().includesReceiver())
        .forEach(hello -> mates.remove(hello.sender().peer()));
    return registeredOf(mates);
  }

  /** Returns what a {@link Hello} to {@code receiver} says about this peer's cluster. */
  ClusterReport report(Optional<PeerId> receiver) {
    return new ClusterReport(
        cluster.standing() == Standing.MEMBER,
        mesh.isPresent() && (!isFollower || isSettled()) ? clusterMates() : List.of(),
        receiver.filter(cluster.members()::contains).isPresent(),
        vote);
  }

  /** Returns what to do next to be in the right cluster. */
  List<Effect> decide(long nowMillis) {
    if (startedAtMillis.isEmpty()) {
      startedAtMillis = OptionalLong.of(nowMillis);
    }
    if (restarting) {
      return List.of();
    }
    if (mesh.isEmpty()) {
      status = "waiting until its mesh is known";
      return List.of();
    }
    if (cluster.standing() != Standing.OUTSIDE) {
      vote = Optional.empty();
    }
    return switch (cluster.standing()) {
      case OUTSIDE -> joinOrForm(nowMillis);
      case MEMBER -> stayOrLeave(nowMillis);
      case REMOVED -> returnAfterRemoval();
    };
  }

  /**
   * Replaces the local actor system, because the system at {@code address} has removed this peer.
   * If this peer's cluster has a majority, the removal is ignored, because the other system is on
   * the minority side.
   */
  List<Effect> leaveAfterQuarantine(String address) {
    return mesh.isEmpty() || isSettled()
        ? List.of()
        : restart("the peer at " + address + " has removed this one and is in reach again");
  }

  private List<Effect> joinOrForm(long nowMillis) {
    if (!verdict.writable()) {
      changeVote(Optional.empty(), nowMillis);
      status = "waiting outside the cluster: " + verdict.why();
      return quarantined
          .map(it -> restart("Pekko has quarantined the peer at " + it + " before this one joined"))
          .orElse(List.of());
    }
    List<Contact> clustered = clusterMembers();
    if (!clustered.isEmpty()) {
      List<String> members = clustered.stream().map(Contact::address).toList();
      lastMembers = clustered.stream().map(Contact::peer).toList();
      mayLagUntilMillis = nowMillis + LAG_TIMEOUTS * contactTimeoutMillis;
      changeVote(Optional.empty(), nowMillis);
      if (!isJoinDue(nowMillis)) {
        return List.of();
      }
      joins++;
      triedAtMillis = OptionalLong.of(nowMillis);
      status = "joining the cluster through " + members.get(0);
      return List.of(new Effect.JoinCluster(members));
    }
    if (isFollower) {
      status = "waiting until the application has formed its cluster";
    } else if (!hasTriedWithin(DiscoverySettings.JOIN_RETRY_MILLIS, nowMillis)
        && !awaitsLaggingMember(nowMillis)
        && mayForm(nowMillis)) {
      triedAtMillis = OptionalLong.of(nowMillis);
      status = "forming the cluster";
      return List.of(new Effect.FormCluster());
    }
    return List.of();
  }

  /**
   * The cluster turns a restarted peer away until it has removed the peer's earlier life, so the
   * first attempts follow each other soon. But each attempt discards the answers to the one before,
   * and costs the member much work, so attempts are rare while messages lag.
   */
  private boolean isJoinDue(long nowMillis) {
    long pauseMillis = DiscoverySettings.JOIN_RETRY_MILLIS;
    if (joins > 0) {
      pauseMillis =
          contacts.hasSeenLag()
              ? LAGGING_JOIN_RETRY_MILLIS
              : Math.min(pauseMillis, joins * FIRST_JOIN_RETRY_MILLIS);
    }
    return !hasTriedWithin(pauseMillis, nowMillis);
  }

  private boolean hasTriedWithin(long millis, long nowMillis) {
    return triedAtMillis.isPresent() && nowMillis - triedAtMillis.getAsLong() < millis;
  }

  private boolean awaitsLaggingMember(long nowMillis) {
    return nowMillis < mayLagUntilMillis
        && lastMembers.stream()
            .anyMatch(it -> !contacts.isHeard(it) && (side.contains(it) || contacts.hasSeenLag()));
  }

  /** Returns the peers that are in a cluster, those in the largest cluster first. */
  private List<Contact> clusterMembers() {
    return hellosOfMesh().stream()
        .filter(hello -> hello.cluster().clustered())
        .sorted(Comparator.comparingInt(hello -> -hello.cluster().registered().size()))
        .map(Hello::sender)
        .toList();
  }

  private boolean mayForm(long nowMillis) {
    List<PeerId> present = heardRegistered().stream().filter(side::contains).toList();
    if (!isMajority(present)) {
      changeVote(Optional.empty(), nowMillis);
      status =
          "waiting for a majority of the registered peers %s; only %s can be reached"
              .formatted(registeredPeers(), present);
      return false;
    }
    boolean waited = nowMillis - startedAtMillis.getAsLong() >= contactTimeoutMillis;
    if (!waited && !contacts.areAllHeard()) {
      status = "waiting for all its contacts to answer";
      return false;
    }
    PeerId lowest = present.get(0);
    changeVote(Optional.of(lowest), nowMillis);
    status = "waiting for " + lowest + " to form the cluster";
    return isMajority(votersForSelf());
  }

  private void changeVote(Optional<PeerId> wanted, long nowMillis) {
    if (vote.isPresent() && !vote.equals(wanted)) {
      vote = Optional.empty();
      abstainsUntilMillis = nowMillis + contactTimeoutMillis;
    } else if (nowMillis >= abstainsUntilMillis) {
      vote = wanted;
    }
  }

  private List<PeerId> votersForSelf() {
    List<PeerId> voters = new ArrayList<>();
    for (Hello hello : hellosOfMesh()) {
      if (hello.cluster().vote().filter(self::equals).isPresent()) {
        voters.add(hello.sender().peer());
      }
    }
    if (vote.filter(self::equals).isPresent()) {
      voters.add(self);
    }
    return registeredOf(voters);
  }

  private List<Effect> stayOrLeave(long nowMillis) {
    triedAtMillis = OptionalLong.empty();
    hellosOfMesh().stream()
        .filter(hello -> hello.cluster().includesReceiver())
        .forEach(hello -> confirmedBy.add(hello.sender().peer()));
    confirmedBy.retainAll(registeredPeers());
    List<PeerId> own = clusterMates();
    if (isMajority(own)) {
      status = "entering the cluster";
      outdoneSinceMillis = OptionalLong.empty();
      return List.of();
    }
    status =
        "in a cluster with only %s of the registered peers %s".formatted(own, registeredPeers());
    Optional<Hello> better =
        hellosOfMesh().stream()
            .filter(this::isInOtherCluster)
            .filter(hello -> !mayNotKnowYet(hello.sender().peer(), nowMillis))
            .filter(hello -> isFollower || isBetterThan(hello.cluster().registered(), own))
            .findFirst();
    if (better.isEmpty()) {
      outdoneSinceMillis = OptionalLong.empty();
      return List.of();
    }
    if (outdoneSinceMillis.isEmpty()) {
      outdoneSinceMillis = OptionalLong.of(nowMillis);
    }
    // The last hello of a peer that has stopped still names its cluster, so a later one must agree.
    PeerId rival = better.get().sender().peer();
    return contacts.isHeardSince(rival, outdoneSinceMillis.getAsLong() + contactTimeoutMillis)
        ? restart("the cluster of %s goes on without this peer".formatted(rival))
        : List.of();
  }

  /**
   * Returns whether a member of the cluster that this peer has just joined may not know of that.
   */
  private boolean mayNotKnowYet(PeerId peer, long nowMillis) {
    return nowMillis < mayLagUntilMillis
        && cluster.members().contains(peer)
        && !confirmedBy.contains(peer);
  }

  private boolean isInOtherCluster(Hello hello) {
    boolean isMate =
        hello.cluster().includesReceiver() && cluster.members().contains(hello.sender().peer());
    return hello.cluster().clustered() && !isMate;
  }

  /**
   * Returns whether the {@code other} cluster is better than this peer's {@code own} one, which has
   * no majority. The cluster with more registered peers is better; if both have the same number,
   * the cluster that comes first in the order of {@link FoundingSet} is better.
   */
  private boolean isBetterThan(List<PeerId> other, List<PeerId> own) {
    if (other.isEmpty() || isMajority(other) || other.size() != own.size()) {
      return other.size() > own.size();
    }
    return FoundingSet.of(other).compareTo(FoundingSet.of(own)) < 0;
  }

  private List<Effect> returnAfterRemoval() {
    boolean clusterLives =
        hellosOfMesh().stream().anyMatch(hello -> isMajority(hello.cluster().registered()));
    if (clusterLives || isMajority(heardRegistered())) {
      return restart("the cluster has removed this peer and a majority is in reach again");
    }
    status = "removed from the cluster; waiting until a majority is in reach";
    return List.of();
  }

  private List<Effect> restart(String why) {
    if (restarting) {
      return List.of();
    }
    restarting = true;
    status = "starting a new actor system: " + why;
    return List.of(new Effect.RestartSystem(why));
  }

  /** Returns the latest messages of peers that belong to the same generation of the same mesh. */
  private List<Hello> hellosOfMesh() {
    return contacts.latestHellos().stream()
        .filter(hello -> hello.announcement().mesh().equals(mesh))
        .toList();
  }

  /** Returns the registered peers that were heard within the time-out, and this peer; sorted. */
  private List<PeerId> heardRegistered() {
    return registeredPeers().stream()
        .filter(peer -> peer.equals(self) || contacts.isHeard(peer))
        .toList();
  }

  /** Returns the given peers that are registered, sorted. */
  private List<PeerId> registeredOf(Collection<PeerId> peers) {
    Collection<PeerId> registered = registeredPeers();
    return List.copyOf(new TreeSet<>(peers.stream().filter(registered::contains).toList()));
  }

  private boolean isMajority(Collection<PeerId> peers) {
    return Quorum.isMajority(peers.size(), registeredPeers().size());
  }
}
