package dev.mesh.protocols.directory;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.leaders.LeaderPolicy;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The registered peers and the Raft groups of a mesh, and which peers hold which group. Group 0
 * replicates the directory, and every peer keeps a copy of it. Immutable.
 *
 * @param version the number of changes so far; 0 before the mesh is founded
 * @param slicedGroups the number of groups among which Pekko's slices (hash partitions of
 *     persistence ids) are divided: groups 1 to {@code slicedGroups}. It never changes after the
 *     mesh is founded
 * @param peers the registry. A majority in this mesh is a majority of these peers. If a group has a
 *     member that is not registered, that peer has lost its place and will be removed from the
 *     group
 * @param groups all groups by number
 * @param levels the feature level of the mesh, and the builds of the registered peers
 * @param ledgerReplicas the number of replicas of each task ledger, if the mesh has enough peers
 * @param discards the latest tasks that operators have taken out of ledgers, oldest first
 * @param leaders where the leaders should be, and should not be
 * @param seal whether the mesh has stopped for a final backup
 */
public record Directory(
    long version,
    int slicedGroups,
    SortedMap<PeerId, PeerEntry> peers,
    SortedMap<GroupId, GroupEntry> groups,
    FeatureLevels levels,
    int ledgerReplicas,
    List<Discard> discards,
    LeaderPolicy leaders,
    MeshSeal seal) {
  /** The directory before the mesh is founded. */
  public static final Directory EMPTY =
      new Directory(0, 0, Collections.emptySortedMap(), Collections.emptySortedMap());

  public Directory {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    groups = Collections.unmodifiableSortedMap(new TreeMap<>(groups));
    discards = List.copyOf(discards);
    leaders = leaders.withPeers(peers.keySet(), drainedIn(peers));
  }

  /** Creates a directory that is not sealed. */
  public Directory(
      long version,
      int slicedGroups,
      SortedMap<PeerId, PeerEntry> peers,
      SortedMap<GroupId, GroupEntry> groups,
      FeatureLevels levels,
      int ledgerReplicas,
      List<Discard> discards,
      LeaderPolicy leaders) {
    this(
        version,
        slicedGroups,
        peers,
        groups,
        levels,
        ledgerReplicas,
        discards,
        leaders,
        MeshSeal.NONE);
  }

  /** Creates a directory without discards and without a policy for leaders. */
  public Directory(
      long version,
      int slicedGroups,
      SortedMap<PeerId, PeerEntry> peers,
      SortedMap<GroupId, GroupEntry> groups,
      FeatureLevels levels,
      int ledgerReplicas) {
    this(
        version, slicedGroups, peers, groups, levels, ledgerReplicas, List.of(), LeaderPolicy.NONE);
  }

  /** Creates a directory whose ledgers have as many replicas as the other groups. */
  public Directory(
      long version,
      int slicedGroups,
      SortedMap<PeerId, PeerEntry> peers,
      SortedMap<GroupId, GroupEntry> groups,
      FeatureLevels levels) {
    this(version, slicedGroups, peers, groups, levels, ReplicaPlacement.FULL);
  }

  /** Creates a directory at the base level. */
  public Directory(
      long version,
      int slicedGroups,
      SortedMap<PeerId, PeerEntry> peers,
      SortedMap<GroupId, GroupEntry> groups) {
    this(version, slicedGroups, peers, groups, FeatureLevels.BASE);
  }

  /**
   * A registered peer.
   *
   * @param address the latest {@code host:port} of the peer's Pekko remoting
   * @param zone peers in one zone may fail together, so replicas are spread over zones
   * @param stamp the latest recorded stamp of its data folder; see {@link FolderStamp}
   */
  public record PeerEntry(String address, String zone, PeerStatus state, long stamp) {
    /** Creates an entry for a peer whose folder has no stamp yet. */
    public PeerEntry(String address, String zone, PeerStatus state) {
      this(address, zone, state, 0);
    }

    /** Returns the same peer with another status. */
    public PeerEntry with(PeerStatus next) {
      return new PeerEntry(address, zone, next, stamp);
    }
  }

  /** The status of a registered peer, which decides whether the peer gets replicas and tasks. */
  public enum PeerStatus {
    /** The peer holds replicas and gets tasks. */
    ACTIVE,
    /** The peer holds replicas but gets no new tasks, and leads only if it must. */
    DRAINING,
    /**
     * The peer gets no new replicas or tasks. It is removed once other peers have taken over its
     * replicas.
     */
    LEAVING
  }

  /**
   * A Raft group and its members.
   *
   * @param name the name that an application gave the group; empty for group 0 and sliced groups
   * @param members the latest recorded configuration; the group itself may have a later one
   * @param membersIndex the index of that configuration in the group's log; 0 for the initial one
   */
  public record GroupEntry(String name, Membership members, long membersIndex) {}

  /**
   * The zone of witnesses. A witness runs no tasks, holds replicas only where a group needs the
   * witness for a majority, and leads a group only until another peer can take over.
   */
  public static final String WITNESS_ZONE = "witness";

  /**
   * The zone of a launched witness in an application's mesh. Such a <i>guest</i> lacks the
   * application's state machines, so it holds no replica of their groups.
   */
  public static final String GUEST_ZONE = "guest-witness";

  /** The beginning of the names of the groups whose state machines every peer has. */
  private static final String SERVICE_PREFIX = "mesh/";

  /** The name of each group that keeps tasks. Applications cannot use it. */
  public static final String LEDGER = "$tasks";

  /** Returns whether the peers of a zone are witnesses. */
  public static boolean isWitness(String zone) {
    return zone.equals(WITNESS_ZONE) || zone.equals(GUEST_ZONE);
  }

  /** Returns whether the peers of a zone have the state machine of the group with this name. */
  private static boolean canHold(String zone, String name) {
    return !zone.equals(GUEST_ZONE)
        || name.isEmpty()
        || name.equals(LEDGER)
        || name.startsWith(SERVICE_PREFIX);
  }

  /** Returns whether a registered peer has the state machine of a group. */
  boolean canHold(PeerId peer, GroupId group) {
    GroupEntry entry = groups.get(group);
    return entry == null || canHold(peers.get(peer).zone(), entry.name());
  }

  /**
   * Returns why a group must not be created now; empty if it may be, or exists. A new group's first
   * voters may include guests, and it would never elect a leader without a majority of other peers.
   */
  public Optional<String> objectionToGroup(String name) {
    Collection<String> zones = ringZones().values();
    int able = (int) zones.stream().filter(zone -> canHold(zone, name)).count();
    return able == zones.size()
            || Quorum.isMajority(able, zones.size())
            || groupNamed(name).isPresent()
        ? Optional.empty()
        : Optional.of(
            "only %d of %d peers can have the state machine '%s'; start another instance beside the witness"
                .formatted(able, zones.size(), name));
  }

  /** Returns the group of ledger 0. Its number comes after the sliced groups. */
  public GroupId ledger() {
    return new GroupId(slicedGroups + 1);
  }

  /** Returns the groups of all ledgers, by ledger number. They never change after the founding. */
  public List<GroupId> ledgers() {
    return groups.keySet().stream().filter(this::isLedger).toList();
  }

  private boolean isLedger(GroupId group) {
    GroupEntry entry = groups.get(group);
    return entry != null && entry.name().equals(LEDGER);
  }

  /** Returns the number of replicas that a group should have among {@code peers} peers. */
  int replicasOf(GroupId group, int peers) {
    long unable = ringZones().keySet().stream().filter(peer -> !canHold(peer, group)).count();
    int usual = ReplicaPlacement.replicationFactor(peers - (int) unable);
    return isLedger(group) ? Math.min(usual, ledgerReplicas) : usual;
  }

  /** Returns the next version of this directory, with these contents. */
  public Directory next(
      SortedMap<PeerId, PeerEntry> newPeers,
      SortedMap<GroupId, GroupEntry> newGroups,
      FeatureLevels newLevels) {
    return new Directory(
        version + 1,
        slicedGroups,
        newPeers,
        newGroups,
        newLevels,
        ledgerReplicas,
        discards,
        leaders,
        seal);
  }

  /** Returns the next version of this directory, with these discards. */
  public Directory next(List<Discard> newDiscards) {
    return new Directory(
        version + 1,
        slicedGroups,
        peers,
        groups,
        levels,
        ledgerReplicas,
        newDiscards,
        leaders,
        seal);
  }

  /** Returns the next version of this directory, with this policy for leaders. */
  public Directory next(LeaderPolicy policy) {
    return new Directory(
        version + 1, slicedGroups, peers, groups, levels, ledgerReplicas, discards, policy, seal);
  }

  /** Returns the next version of this directory, with this seal. */
  public Directory next(MeshSeal newSeal) {
    return new Directory(
        version + 1,
        slicedGroups,
        peers,
        groups,
        levels,
        ledgerReplicas,
        discards,
        leaders,
        newSeal);
  }

  public List<Discard> discardsOf(GroupId ledger) {
    return discards.stream().filter(it -> it.ledger().equals(ledger)).toList();
  }

  /** Returns this directory for a mesh that is founded at a feature level. */
  public Directory startingAt(int level) {
    return startingAt(level, level);
  }

  /** Returns this directory for a restored mesh, which keeps its {@link FeatureLevels#origin}. */
  public Directory startingAt(int level, int origin) {
    return new Directory(
        version, slicedGroups, peers, groups, FeatureLevels.at(level, origin), ledgerReplicas);
  }

  public boolean isFounded() {
    return version > 0;
  }

  /** Returns the group that an application created under {@code name}. */
  public Optional<GroupId> groupNamed(String name) {
    return groups.entrySet().stream()
        .filter(group -> !name.isEmpty() && group.getValue().name().equals(name))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Returns the groups in which {@code peer} is a voter or a learner, in order. */
  public List<GroupId> groupsOf(PeerId peer) {
    return groups.entrySet().stream()
        .filter(group -> group.getValue().members().isMember(peer))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns the directory after an operator has made the mesh forget lost peers. If a group has
   * lost all its voters, they stay listed until group 0 restarts the group, empty, on other peers.
   */
  public Directory afterLossOf(Collection<PeerId> forgotten) {
    SortedMap<PeerId, PeerEntry> left = new TreeMap<>(peers);
    left.keySet().removeAll(forgotten);
    SortedMap<GroupId, GroupEntry> held = new TreeMap<>(groups);
    held.replaceAll((id, group) -> {
      Membership members = group.members().afterLossOf(forgotten);
      boolean isEmpty = members.voters().isEmpty();
      return new GroupEntry(
          group.name(),
          isEmpty ? Membership.of(group.members().voters()) : members,
          group.membersIndex());
    });
    return new Directory(
        version, slicedGroups, left, held, levels, ledgerReplicas, discards, leaders, seal);
  }

  /**
   * Returns why {@code peer} must not vote or acknowledge entries; empty if it may. There are two
   * possible reasons: the peer has been replaced by another peer, or its data folder is an older
   * copy that lacks acknowledged votes and entries.
   *
   * @param stamp the current stamp of the peer's folder
   */
  public Optional<String> objection(PeerId peer, long stamp) {
    PeerEntry known = peers.get(peer);
    if (known == null) {
      return groupsOf(peer).isEmpty()
          ? Optional.empty()
          : Optional.of("%s is no longer registered: another peer has its place".formatted(peer));
    }
    return stamp >= known.stamp()
        ? Optional.empty()
        : Optional.of(
            "the folder of %s is an older copy: it has stamp %s, and later it had %s"
                .formatted(peer, stamp, known.stamp()));
  }

  /** Returns the peers that should hold replicas, with their zones, for a {@link Ring}. */
  public SortedMap<PeerId, String> ringZones() {
    SortedMap<PeerId, String> zones = new TreeMap<>();
    peers.forEach((id, peer) -> {
      if (peer.state() != PeerStatus.LEAVING) {
        zones.put(id, peer.zone());
      }
    });
    return zones;
  }

  /** Returns whether a peer gets new tasks. A peer that is not registered yet gets tasks, too. */
  public boolean takesTasks(PeerId peer) {
    PeerEntry registered = peers.get(peer);
    return registered == null || registered.state() == PeerStatus.ACTIVE;
  }

  /** Returns whether a peer is drained or leaving. */
  public boolean isDrained(PeerId peer) {
    return !takesTasks(peer);
  }

  /**
   * Returns whether leaders avoid a peer because it is drained. Below level 2 they do not, because
   * the balancer of an older build would move them back.
   */
  public boolean isDrainedOfLeaders(PeerId peer) {
    return isDrained(peer) && levels.has(Behaviour.LEADER_POLICY);
  }

  private static Predicate<PeerId> drainedIn(Map<PeerId, PeerEntry> peers) {
    return peer -> peers.get(peer).state() != PeerStatus.ACTIVE;
  }

  /** Returns the binary form. Equal directories have equal bytes. */
  public Bytes toBytes() {
    return DirectoryCodec.write(this);
  }

  /**
   * Reads the result of {@link #toBytes}.
   *
   * @throws dev.mesh.protocols.BinaryReader.MalformedException if the bytes are not a valid
   *     directory
   */
  public static Directory fromBytes(Bytes bytes) {
    return DirectoryCodec.read(bytes);
  }

  /** Returns the registered peer with this id, or else all peers with this name. */
  public List<PeerId> peersCalled(String idOrName) {
    List<PeerId> byId =
        peers.keySet().stream().filter(peer -> peer.value().equals(idOrName)).toList();
    return byId.isEmpty()
        ? peers.keySet().stream().filter(peer -> peer.name().equals(idOrName)).toList()
        : byId;
  }
}
