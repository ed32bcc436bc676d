package dev.mesh.groups.admin;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.persistence.machine.directory.DirectoryMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.directory.ReplicaPlacement;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.leaders.Weakness;
import dev.mesh.protocols.raft.log.Membership;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaBalancerTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final PeerId D = new PeerId("d");
  private static final int SLICED = 3;
  private static final Duration REPLACE_AFTER = Duration.ofMinutes(10);

  private static final BalancerSettings SETTINGS =
      new BalancerSettings(
          Duration.ofMillis(50), REPLACE_AFTER, 2, Duration.ofMillis(200), Duration.ofHours(1));

  @TempDir Path folder;

  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.parseString("pekko.loglevel = ERROR"));
  private final FakeGroups groups = new FakeGroups();
  private final Map<PeerId, ClusterMember> members = new ConcurrentHashMap<>();
  private final AtomicBoolean isLeader = new AtomicBoolean(true);
  private final AtomicInteger observations = new AtomicInteger();

  /** Added to the real clock. */
  private final AtomicLong clockOffsetMillis = new AtomicLong();

  private volatile Set<PeerId> doubtful = Set.of();
  private Store store;
  private DirectoryMachine machine;
  private volatile Directory directory;

  @BeforeEach
  void open() {
    store = Store.open(folder, StoreSettings.of(ConfigFactory.load()));
    machine = DirectoryMachine.open(store, changed -> directory = changed);
    directory = founding(A, B, C);
    directory.groups().forEach((id, group) -> groups.begin(id, group.members()));
    List.of(A, B, C).forEach(this::join);
  }

  @AfterEach
  void close() {
    kit.shutdownTestKit();
    store.close();
  }

  private static Directory founding(PeerId... founders) {
    TreeMap<PeerId, PeerEntry> peers = new TreeMap<>();
    for (PeerId founder : founders) {
      peers.put(founder, new PeerEntry("", "", PeerStatus.ACTIVE));
    }
    TreeMap<GroupId, GroupEntry> groups = new TreeMap<>();
    for (int group = 0; group <= SLICED + 1; group++) {
      groups.put(new GroupId(group), new GroupEntry("", Membership.of(List.of(founders)), 0));
    }
    return new Directory(0, SLICED, peers, groups);
  }

  private void join(PeerId peer) {
    members.put(peer, new ClusterMember(1, peer + ":1", "zone-of-" + peer, true));
  }

  private void becomeUnreachable(PeerId peer) {
    members.put(peer, new ClusterMember(1, peer + ":1", "zone-of-" + peer, false));
  }

  private void start() {
    kit.spawn(
        ReplicaBalancer.create(
            new ReplicaBalancer.Environment(
                A,
                isLeader::get,
                () -> directory,
                this::observe,
                () -> doubtful,
                Map::of,
                groups,
                this::propose,
                () -> System.nanoTime() / 1_000_000 + clockOffsetMillis.get()),
            SETTINGS));
  }

  private Map<PeerId, ClusterMember> observe() {
    observations.incrementAndGet();
    return members;
  }

  /** Waits until the balancer has seen the current members. */
  private void awaitObservation() {
    int before = observations.get();
    await().until(() -> observations.get() > before + 1);
  }

  private synchronized CompletionStage<DirectoryAnswer> propose(DirectoryCommand command) {
    return CompletableFuture.completedStage(
        DirectoryAnswer.decode(
            machine.apply(machine.appliedIndex() + 1, List.of(command.encode())).get(0)));
  }

  /**
   * Waits until every group is where the ring of {@code peers} places it, and the directory has
   * recorded this placement.
   */
  private void awaitSettled(PeerId... peers) {
    TreeMap<PeerId, String> zones = new TreeMap<>();
    List.of(peers).forEach(peer -> zones.put(peer, "zone-of-" + peer));
    Ring ring = Ring.of(zones);
    await()
        .untilAsserted(() -> {
          assertEquals(zones, directory.ringZones());
          directory
              .groups()
              .forEach((id, group) -> assertSettled(id, group, ReplicaPlacement.of(id, ring)));
        });
  }

  private void assertSettled(GroupId id, GroupEntry recorded, List<PeerId> replicas) {
    assertEquals(Membership.of(replicas), groups.members(id));
    assertEquals(Membership.of(replicas), recorded.members());
  }

  @Test
  void createsTheDirectoryAndMovesLeadershipToTheOwners() {
    start();
    awaitSettled(A, B, C);
    assertEquals(new PeerEntry("b:1", "zone-of-b", PeerStatus.ACTIVE), directory.peers().get(B));
    await()
        .untilAsserted(() -> {
          Ring ring = Ring.of(directory.ringZones());
          for (GroupId group : directory.groups().keySet()) {
            assertEquals(ReplicaPlacement.of(group, ring).get(0), groups.leader(group));
          }
        });
    List<String> calls = groups.calls();
    assertTrue(calls.get(calls.size() - 1).startsWith("group-0 to "), calls.toString());
  }

  @Test
  void anAvoidedPeerHandsGroupZeroOverFirstAndADoubtfulOneGetsNothing() {
    propose(new DirectoryCommand.FoundMesh(directory.startingAt(Build.LEVEL_2)));
    propose(
        new DirectoryCommand.AvoidPeer(A, Optional.of(new Weakness(Weakness.Kind.SLOW, 500, 1))));
    doubtful = Set.of(B);
    start();
    await()
        .until(() -> directory.groups().keySet().stream().map(groups::leader).allMatch(C::equals));
    assertEquals("group-0 to c", groups.calls().get(0));
  }

  @Test
  void givesReplicasToANewPeer() {
    start();
    awaitSettled(A, B, C);
    join(D);
    awaitSettled(A, B, C, D);
    members.put(D, new ClusterMember(1, "elsewhere:1", "zone-of-d", true));
    await().until(() -> directory.peers().get(D).address().equals("elsewhere:1"));
  }

  @Test
  void actsOnlyAtTheLeaderOfGroupZero() {
    isLeader.set(false);
    propose(new DirectoryCommand.FoundMesh(directory));
    join(D);
    becomeUnreachable(C);
    start();
    awaitObservation();
    clockOffsetMillis.addAndGet(REPLACE_AFTER.toMillis());
    assertEquals(List.of(), groups.calls());
    isLeader.set(true);
    await().until(() -> directory.groupsOf(C).isEmpty());
  }

  @Test
  void recordsAChangeThatAnEarlierLeaderDidNotRecord() {
    propose(new DirectoryCommand.FoundMesh(directory));
    join(D);
    groups.change(new GroupId(1), new Membership(List.of(A, B, C), List.of(D)));
    start();
    await().until(() -> directory.groups().get(new GroupId(1)).membersIndex() >= 1);
    awaitSettled(A, B, C, D);
  }

  @Test
  void replacesTheReplicasOfALostPeerAndKeepsItRegistered() {
    join(D);
    start();
    awaitSettled(A, B, C, D);
    becomeUnreachable(C);
    awaitObservation();
    Map<GroupId, GroupEntry> before = directory.groups();
    clockOffsetMillis.addAndGet(REPLACE_AFTER.toMillis() / 2);
    await().during(Duration.ofMillis(200)).until(() -> directory.groups().equals(before));
    clockOffsetMillis.addAndGet(REPLACE_AFTER.toMillis() / 2);
    await().until(() -> directory.groupsOf(C).isEmpty());
    assertTrue(directory.peers().containsKey(C));
    join(C);
    awaitSettled(A, B, C, D);
  }

  @Test
  void removesAPeerThatLeavesUntilItRestarts() {
    join(D);
    start();
    awaitSettled(A, B, C, D);
    propose(new DirectoryCommand.Leave(D));
    awaitSettled(A, B, C);
    await().during(Duration.ofMillis(200)).until(() -> !directory.peers().containsKey(D));
    members.remove(D);
    await().during(Duration.ofMillis(200)).until(() -> !directory.peers().containsKey(D));
    join(D);
    awaitSettled(A, B, C, D);
  }

  @Test
  void doesNotRegisterAPeerThatLeftUnderAnEarlierLeader() {
    isLeader.set(false);
    propose(new DirectoryCommand.FoundMesh(directory));
    propose(new DirectoryCommand.Register(D, "d:1", "zone-of-d"));
    join(D);
    start();
    awaitObservation();
    propose(new DirectoryCommand.Leave(D));
    propose(new DirectoryCommand.Remove(D));
    awaitObservation();
    isLeader.set(true);
    awaitSettled(A, B, C);
    await().during(Duration.ofMillis(200)).until(() -> !directory.peers().containsKey(D));
    members.remove(D);
    awaitObservation();
    join(D);
    awaitSettled(A, B, C, D);
  }

  @Test
  void goesOnWithoutGroupsThatFailOrAreSilent() {
    start();
    awaitSettled(A, B, C);
    Ring ring = Ring.of(Map.of(A, "zone-of-a", B, "zone-of-b", C, "zone-of-c", D, "zone-of-d"));
    List<GroupId> moving =
        directory.groups().keySet().stream()
            .filter(id -> ReplicaPlacement.of(id, ring).contains(D))
            .toList();
    assertTrue(moving.size() >= 2, moving.toString());
    GroupId refusing = moving.get(0);
    GroupId other = moving.get(1);
    groups.refuse(refusing, true);
    directory.groups().keySet().stream()
        .filter(id -> !id.equals(refusing) && !id.equals(other))
        .forEach(groups::silence);
    join(D);
    await().until(() -> groups.members(other).isVoter(D));
    assertEquals(Membership.of(List.of(A, B, C)), groups.members(refusing));
    groups.refuse(refusing, false);
    await()
        .untilAsserted(() -> {
          clockOffsetMillis.addAndGet(1000);
          assertTrue(groups.members(refusing).isVoter(D));
        });
  }
}
