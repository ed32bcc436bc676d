package dev.mesh.peer.protocols;

import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.ClusterView;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.partition.PartitionJudge;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Translates the members of Pekko's cluster into peers. The address of a member says which peer it
 * is. If no peer is known at that address, the member is called a stranger. An example is the old
 * actor system of a peer that has started again elsewhere. Thread-safe.
 */
public final class ClusterMembership {
  private static final Set<MemberStatus> IN_CLUSTER =
      Set.of(
          MemberStatus.up(),
          MemberStatus.weaklyUp(),
          MemberStatus.leaving(),
          MemberStatus.joining());

  private final Cluster cluster;
  private final PeerRefs refs;
  private final PeerContext peer;
  private final PeerId self;
  private final Supplier<Set<PeerId>> reachable;

  /**
   * Creates a view of the cluster with the caller's source of reachability.
   *
   * @param reachable returns the members that the partition judge counts as reachable
   */
  public ClusterMembership(
      ActorSystem<?> system, PeerContext peer, Supplier<Set<PeerId>> reachable) {
    this.cluster = Cluster.get(system);
    this.refs = peer.refs();
    this.peer = peer;
    this.self = peer.id();
    this.reachable = reachable;
  }

  /** Returns an address as {@code host:port}, the form that peers use. */
  public static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }

  static Address address(String systemName, String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    return new Address(
        "pekko",
        systemName,
        hostPort.substring(0, colon),
        Integer.parseInt(hostPort.substring(colon + 1)));
  }

  /** Returns the members that are known peers, and the reachable ones among them. */
  public ClusterView view() {
    ClusterView.Standing standing = standing();
    if (standing != ClusterView.Standing.MEMBER) {
      return new ClusterView(standing, Set.of(), Set.of());
    }
    Set<PeerId> known = peers(members(), this::peer);
    known.add(self);
    Set<PeerId> reached = new HashSet<>(known);
    reached.retainAll(reachable.get());
    reached.add(self);
    return new ClusterView(standing, known, reached);
  }

  /**
   * Returns all members; strangers get ids made of their addresses. Leaves out a member that is
   * leaving the cluster, unless it is unreachable.
   */
  PartitionJudge.ClusterMembers clusterMembers() {
    if (standing() != ClusterView.Standing.MEMBER) {
      return new PartitionJudge.ClusterMembers(Set.of(), Set.of());
    }
    Set<Member> unreachable = cluster.state().getUnreachable();
    List<Member> staying = members();
    staying.removeIf(
        member -> member.status().equals(MemberStatus.leaving()) && !unreachable.contains(member));
    Function<Member, Optional<PeerId>> naming = member -> Optional.of(peerOrStranger(member));
    return new PartitionJudge.ClusterMembers(peers(staying, naming), peers(unreachable, naming));
  }

  private List<Member> members() {
    List<Member> members = new ArrayList<>();
    cluster.state().getMembers().forEach(members::add);
    members.removeIf(member -> !IN_CLUSTER.contains(member.status()));
    return members;
  }

  private static Set<PeerId> peers(
      Collection<Member> members, Function<Member, Optional<PeerId>> naming) {
    return members.stream()
        .flatMap(member -> naming.apply(member).stream())
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns the latest known incarnation of each member that is a peer. */
  public Map<PeerId, Long> incarnations() {
    Map<PeerId, Long> incarnations = new HashMap<>();
    for (PeerId member : view().members()) {
      refs.incarnation(member).ifPresent(number -> incarnations.put(member, number));
    }
    return incarnations;
  }

  /** Returns the live, failed and stopped workers. A worker has the incarnation of its peer. */
  public WorkerLiveness workerLiveness() {
    PeerState state = peer.state();
    Map<PeerId, Long> live = incarnations();
    Map<PeerId, Health> health = state.health();
    live.keySet().removeIf(id -> health.get(id) == Health.FAILED || peer.isStopping(id));
    return new WorkerLiveness(
        live, state.healthReport().failedIncarnations(), state.stoppedIncarnations());
  }

  /** Returns host:port of every member, strangers included. */
  public List<String> allAddresses() {
    List<String> addresses = new ArrayList<>();
    cluster.state().getMembers().forEach(member -> addresses.add(hostPort(member.address())));
    return addresses;
  }

  /** Returns the members with these ids, strangers included, that are not down yet. */
  List<Member> named(Set<PeerId> peers) {
    return members().stream().filter(member -> peers.contains(peerOrStranger(member))).toList();
  }

  private Optional<PeerId> peer(Member member) {
    return refs.peerAt(hostPort(member.address()));
  }

  /**
   * Returns the peer at a member's address. For an unknown member, returns an id that no peer can
   * have.
   */
  private PeerId peerOrStranger(Member member) {
    String address = hostPort(member.address());
    return refs.peerAt(address)
        .orElseGet(() -> new PeerId("stranger_" + Integer.toHexString(address.hashCode())));
  }

  /** Returns whether this peer is on its way out, and the others no longer count it as a member. */
  boolean isExiting() {
    return cluster.selfMember().status().equals(MemberStatus.exiting());
  }

  private ClusterView.Standing standing() {
    if (cluster.isTerminated()) {
      return ClusterView.Standing.REMOVED;
    }
    MemberStatus status = cluster.selfMember().status();
    if (status.equals(MemberStatus.down())) {
      return ClusterView.Standing.REMOVED;
    }
    // Pekko also reports "removed" for a member that has not joined yet.
    return status.equals(MemberStatus.removed()) || status.equals(MemberStatus.joining())
        ? ClusterView.Standing.OUTSIDE
        : ClusterView.Standing.MEMBER;
  }
}
