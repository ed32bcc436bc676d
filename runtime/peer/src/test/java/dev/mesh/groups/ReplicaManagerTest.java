package dev.mesh.groups;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.admin.RemoteGroupAdmin;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.groups.link.ActorProxy;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.groups.link.ServiceMessages;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how one peer's replicas follow changes of the directory. */
class ReplicaManagerTest {
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId OTHER = new PeerId("other");
  private static final FoundedMesh MESH = FoundedMesh.by(FoundingSet.of(List.of(SELF)));
  private static final GroupId ONE = new GroupId(1);
  private static final GroupId TWO = new GroupId(2);
  private static final Membership ALONE = Membership.of(List.of(SELF));
  private static final Membership ELSEWHERE = Membership.of(List.of(OTHER));
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              mesh.replication { call-timeout = 1m, election-timeout = 100ms }
              """)
          .withFallback(ConfigFactory.load());

  @TempDir Path folder;

  private final Map<GroupId, GroupStatus> statuses = new ConcurrentHashMap<>();
  private final Set<GroupId> erased = ConcurrentHashMap.newKeySet();
  private final AtomicReference<Throwable> failed = new AtomicReference<>();
  private final ReplicaProxy replicas = new ReplicaProxy();
  private final Map<GroupId, KeyValueMachine> machines = new ConcurrentHashMap<>();
  private volatile boolean isOldBuild;
  private Store store;
  private ActorTestKit kit;

  @BeforeEach
  void open() {
    store = Store.open(folder, new StoreSettings(1 << 20, 1 << 20, 16 << 20, 16 << 20));
    kit = ActorTestKit.create(CONFIG);
  }

  @AfterEach
  void close() {
    kit.shutdownTestKit();
    store.close();
  }

  @Test
  void erasesAReplicaThatMovedToOtherPeers() {
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
    join(propose(ONE, "k=1"));
    join(propose(TWO, "k=2"));
    manager.tell(new ReplicaManager.DirectoryChanged(directory(2, ELSEWHERE, 5)));
    await().until(() -> erased.contains(ONE));
    assertFalse(new RaftLogStore(store, MESH.origin()).holds(ONE));
    assertTrue(new RaftLogStore(store, MESH.origin()).holds(TWO));
    assertEquals(0, new KeyValueMachine(store, ONE).appliedIndex());
    join(propose(TWO, "k=3"));
  }

  @Test
  void keepsAReplicaWhoseLogIsAheadOfTheDirectory() {
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
    join(propose(ONE, "k=1"));
    TestProbe<GroupCall.AdminReply> probe = kit.createTestProbe(GroupCall.AdminReply.class);
    replicas
        .replica(ONE)
        .orElseThrow()
        .tell(new GroupCall.Reconfigure(ONE, ALONE.withLearner(OTHER), probe.ref()));
    long changed = ((GroupCall.Done) probe.receiveMessage()).index();
    manager.tell(new ReplicaManager.DirectoryChanged(directory(2, ELSEWHERE, changed - 1)));
    join(propose(ONE, "k=2"));
    assertEquals(Set.of(), erased);
    manager.tell(new ReplicaManager.DirectoryChanged(directory(3, ELSEWHERE, changed)));
    await().until(() -> erased.contains(ONE));
  }

  @Test
  void startsAnEmptyReplicaWhenAGroupReturns() {
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
    join(propose(ONE, "k=1"));
    manager.tell(new ReplicaManager.DirectoryChanged(directory(2, ELSEWHERE, 5)));
    await().until(() -> erased.contains(ONE));
    statuses.remove(ONE);
    manager.tell(
        new ReplicaManager.DirectoryChanged(
            directory(3, new Membership(List.of(OTHER), List.of(SELF)), 9)));
    await().until(() -> statuses.containsKey(ONE));
    assertEquals(0, statuses.get(ONE).log().lastIndex());
    assertEquals(List.of(), statuses.get(ONE).members().voters());
  }

  @Test
  void startsAReplicaWhenThisPeerBecomesAMember() {
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ELSEWHERE, 0));
    assertFalse(statuses.containsKey(ONE));
    manager.tell(new ReplicaManager.DirectoryChanged(directory(2, ALONE, 0)));
    await().until(() -> leads(ONE));
    assertEquals("k", join(propose(ONE, "k=1")).answer().asUtf8());
  }

  @Test
  void ignoresAnOlderDirectory() {
    ActorRef<ReplicaManager.Command> manager = start(directory(7, ALONE, 0));
    manager.tell(new ReplicaManager.DirectoryChanged(directory(6, ELSEWHERE, 5)));
    manager.tell(new ReplicaManager.DirectoryChanged(directory(8, ALONE, 0)));
    join(propose(ONE, "k=1"));
    assertEquals(Set.of(), erased);
  }

  @Test
  void recoversReplicasBeforeItAnswersCalls() {
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
    long index = join(propose(ONE, "k=1")).index();
    kit.stop(manager);
    statuses.clear();
    start(directory(1, ALONE, 0));
    assertTrue(
        statuses.get(ONE).log().lastIndex() > index,
        "the new leader's first entry follows the recovered ones");
  }

  @Test
  void keepsOtherGroupsRunningWhenAReplicaFails() {
    start(directory(1, ALONE, 0));
    join(propose(TWO, "k=2"));
    propose(ONE, "a command that the machine does not know");
    GroupCall.ReplicaStatus unreadable = awaitUnreadable(ONE);
    ReplicaStop stop = unreadable.stop().orElseThrow();
    assertEquals(ReplicaStop.Cause.FAULT, stop.cause());
    assertEquals(2, stop.index());
    join(propose(TWO, "k=3"));
    assertNull(failed.get());
  }

  @Test
  void stopsAtAnEntryOfALaterBuildAndGoesOnFromThereAfterAnUpgrade() {
    isOldBuild = true;
    ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
    long index = join(propose(ONE, "k=1")).index() + 1;
    propose(ONE, "k=2,3");
    GroupCall.ReplicaStatus unreadable = awaitUnreadable(ONE);
    assertEquals(
        Optional.of("it cannot read entry " + index + " (lists are unknown)"),
        unreadable.unreadableEntry());
    kit.stop(manager);
    statuses.clear();

    isOldBuild = false;
    start(directory(1, ALONE, 0));
    await().until(() -> statuses.get(ONE).log().appliedIndex() >= index);
    assertEquals("2,3", join(machines.get(ONE).query(Bytes.utf8("k"))).asUtf8());
  }

  @Test
  void keepsTheFilesOfAReplicaThatCannotBeRead() {
    kit.stop(start(directory(1, ALONE, 0)));
    byte[] firstBatch = {'B', 0, 1, 0, 0, 0, 0, 0, 0, 0, 1};
    join(store.write(new Batch().put(Keyspace.LOGS, firstBatch, new byte[6]), Durability.SYNCED));
    statuses.clear();
    startUnawaited(directory(1, ALONE, 0));
    awaitUnreadable(ONE);
    await().until(() -> leads(TWO));
    join(propose(TWO, "k=1"));
    assertNull(failed.get());
    assertTrue(new RaftLogStore(store, MESH.origin()).holds(ONE));
    assertEquals(ReplicaStop.Cause.DAMAGE, awaitUnreadable(ONE).stop().orElseThrow().cause());
  }

  private GroupCall.ReplicaStatus awaitUnreadable(GroupId group) {
    return await()
        .until(() -> statusOf(group).filter(it -> it.status().isEmpty()), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<GroupCall.ReplicaStatus> statusOf(GroupId group) {
    TestProbe<GroupCall.ReplicaStatus> probe = kit.createTestProbe(GroupCall.ReplicaStatus.class);
    replicas
        .replica(group)
        .ifPresent(it -> it.tell(new GroupCall.GetReplicaStatus(group, probe.ref())));
    try {
      return Optional.of(probe.receiveMessage(Duration.ofMillis(200)));
    } catch (AssertionError silent) { // the replica has just stopped
      return Optional.empty();
    }
  }

  /** Stops replicas, routers and the actor system at random moments during calls of all kinds. */
  @Test
  void endsEveryCallWhateverStopsMeanwhile() {
    SplittableRandom random = new SplittableRandom(1);
    List<CompletionStage<?>> calls = new ArrayList<>();
    for (int round = 0; round < 10; round++) {
      ActorRef<ReplicaManager.Command> manager = start(directory(1, ALONE, 0));
      call(random, calls);
      if (random.nextBoolean()) {
        calls.add(propose(ONE, "a command that the machine does not know"));
        call(random, calls);
      }
      if (round < 9) {
        kit.stop(manager);
      } else {
        kit.shutdownTestKit();
      }
      call(random, calls);
      statuses.clear();
    }
    for (CompletionStage<?> call : calls) {
      join(call.handle((answer, failure) -> null));
    }
  }

  private void call(SplittableRandom random, List<CompletionStage<?>> calls) {
    ReplicatedLog log = ReplicatedLogExtension.get(kit.system()).log();
    for (int i = random.nextInt(200); i > 0; i--) {
      GroupId group = random.nextBoolean() ? ONE : TWO;
      calls.add(
          switch (random.nextInt(4)) {
            case 0 -> log.propose(group, Bytes.utf8("k=" + i));
            case 1 -> log.proposeOnce(group, Bytes.utf8("k=" + i));
            case 2 -> log.readIndex(group);
            default -> log.query(group, random.nextInt(1000), Bytes.utf8("k"));
          });
    }
  }

  private ActorRef<ReplicaManager.Command> start(Directory directory) {
    ActorRef<ReplicaManager.Command> manager = startUnawaited(directory);
    directory.groupsOf(SELF).forEach(group -> await().until(() -> leads(group)));
    return manager;
  }

  private ActorRef<ReplicaManager.Command> startUnawaited(Directory directory) {
    PeerRefs refs = new PeerRefs(kit.system());
    refs.learn(new Contact(SELF, 1, "127.0.0.1:1"));
    GroupSettings settings = GroupSettings.of(CheckedConfig.section(CONFIG, "mesh.replication"));
    return kit.spawn(
        ReplicaManager.create(
            new ReplicaManager.Environment(
                SELF,
                store,
                directory,
                settings,
                (group, name, discards) -> openMachine(group),
                new PeerAdmission(SELF, MESH, 0, directory),
                refs,
                RemoteGroupAdmin.of(kit.system(), settings.calls(), () -> directory, refs),
                replicas,
                new ServiceMessages(),
                new ActorProxy<>(),
                new Host())));
  }

  private KeyValueMachine openMachine(GroupId group) {
    KeyValueMachine machine = new KeyValueMachine(store, group).readsLists(!isOldBuild);
    machines.put(group, machine);
    return machine;
  }

  private final class Host implements ReplicaManager.Host {
    @Override
    public Optional<String> writeRefusal() {
      return Optional.empty();
    }

    @Override
    public void onStatus(GroupStatus status) {
      statuses.put(status.group(), status);
    }

    @Override
    public void onReplicaGone(GroupId group) {
      erased.add(group);
    }

    @Override
    public void onStop(GroupId group, Optional<Finding> why) {}

    @Override
    public void onFailure(Throwable cause) {
      failed.set(cause);
    }
  }

  private boolean leads(GroupId group) {
    GroupStatus status = statuses.get(group);
    return status != null && status.role() == Role.LEADER;
  }

  private CompletionStage<ReplicatedLog.Applied> propose(GroupId group, String command) {
    return ReplicatedLogExtension.get(kit.system()).log().propose(group, Bytes.utf8(command));
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  /** Returns a directory with groups 0 and 2 at this peer, and group 1 at {@code ofOne}. */
  private static Directory directory(long version, Membership ofOne, long index) {
    Directory founding = InitialDirectory.directory(List.of(SELF), 2);
    TreeMap<GroupId, GroupEntry> groups = new TreeMap<>(founding.groups());
    groups.put(ONE, new GroupEntry("", ofOne, index));
    return new Directory(version, 2, founding.peers(), groups);
  }
}
