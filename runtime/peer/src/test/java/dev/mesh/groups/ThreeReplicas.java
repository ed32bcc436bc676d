package dev.mesh.groups;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;

import dev.mesh.groups.calls.CallSettings;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.calls.GroupRouter;
import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.groups.calls.LocalCall;
import dev.mesh.groups.calls.LocalReplica;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.raftlog.LogWriter;
import dev.mesh.persistence.raftlog.RaftLogStore;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.Message;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.RaftSettings;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.Recovery;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs three replicas of one group in one JVM, each with a store of its own, for a test. */
abstract class ThreeReplicas {
  static final PeerId A = new PeerId("a");
  static final PeerId B = new PeerId("b");
  static final PeerId C = new PeerId("c");
  static final List<PeerId> ALL = List.of(A, B, C);
  static final GroupId GROUP = GroupId.META;
  static final MeshId MESH = new MeshId("0123456789abcdef0123456789abcdef");

  @TempDir Path folder;

  final ActorTestKit kit = ActorTestKit.create();
  final Map<PeerId, Store> stores = new ConcurrentHashMap<>();
  final Map<PeerId, KeyValueMachine> machines = new ConcurrentHashMap<>();
  final Map<PeerId, ActorRef<GroupMessage>> replicas = new ConcurrentHashMap<>();
  final Map<PeerId, LocalReplica> locals = new ConcurrentHashMap<>();
  final Map<PeerId, GroupStatus> statuses = new ConcurrentHashMap<>();

  Optional<Supplier<CompletionStage<List<Bytes>>>> openingCommands = Optional.empty();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
    stores.values().forEach(Store::close);
  }

  void start(PeerId self) {
    start(self, log -> log);
  }

  void start(PeerId self, UnaryOperator<LogWriter> wrap) {
    Store store =
        stores.computeIfAbsent(
            self,
            id ->
                Store.open(
                    folder.resolve(id.value()),
                    new StoreSettings(1 << 20, 1 << 20, 16 << 20, 16 << 20)));
    Recovery recovery = new Recovery(Membership.of(ALL));
    LogWriter log = new RaftLogStore(store, MESH).open(GROUP, recovery::add);
    KeyValueMachine machine = new KeyValueMachine(store, GROUP);
    RecoveredState recovered = recovery.recovered(ReplicaOpener.appliedMark(machine, recovery));
    SplittableRandom random = new SplittableRandom(self.hashCode());
    Raft raft =
        new Raft(self, Membership.FIRST_INCARNATION, settings().raft(), recovered, random::nextInt);
    machines.put(self, machine);
    LocalReplica local = new LocalReplica(settings().calls(), call -> router().tell(call));
    locals.put(self, local);
    replicas.put(
        self,
        kit.spawn(
            RaftReplica.create(
                new RaftReplica.Parts(
                    GROUP,
                    self,
                    raft,
                    new RaftReplica.Storage(store, wrap.apply(log), machine, recovered.machine()),
                    transportOf(self),
                    local,
                    Optional.empty(),
                    openingCommands,
                    status -> statuses.put(self, status)),
                settings()),
            ReplicaStreams.loop()));
  }

  /** Returns a transport that delivers all messages through the mailbox. */
  RaftTransport transportOf(PeerId self) {
    return new RaftTransport() {
      @Override
      public void send(PeerId to, Message message) {
        Optional.ofNullable(replicas.get(to))
            .ifPresent(
                it -> it.tell(new RaftEnvelope(self, Membership.FIRST_INCARNATION, message)));
      }

      @Override
      public void onShortHeartbeat(Optional<Consumer<RaftEnvelope>> receiver) {}
    };
  }

  void end(PeerId peer) {
    kit.stop(replicas.remove(peer));
    statuses.remove(peer);
  }

  /**
   * Returns settings with such a small in-memory log that the log is compacted every few commands.
   * The election timeouts are so long that a busy machine does not change leaders.
   */
  static GroupSettings settings() {
    int mib = 1 << 20;
    int logBytesInHeap = 512;
    return new GroupSettings(
        1,
        new CallSettings(
            scaledSeconds(30), Duration.ofMillis(200), Duration.ofMillis(20), 20_000, 64L * mib),
        1024,
        logBytesInHeap,
        1024,
        0,
        0,
        new RaftSettings(
            new RaftSettings.Timing(1000, 1500, 50),
            new RaftSettings.Inflight(mib / 2, 64, 8192, 4L * mib),
            new RaftSettings.LogLimits(mib, mib / 2, 3L * mib, mib),
            new RaftSettings.Reads(10_000, false, 25)));
  }

  ActorRef<GroupRouter.Command> router() {
    return kit.spawn(
        GroupRouter.create(
            new GroupRouter.Group(
                GROUP,
                new GroupRouter.Replicas(ALL, Optional.empty()),
                id -> Optional.ofNullable(replicas.get(id)).map(replica -> replica::tell),
                Optional::empty),
            settings().calls()));
  }

  /** Proposes {@code prefix0=0} and so on. Returns the index of the last entry. */
  long fill(ActorRef<GroupRouter.Command> router, String prefix, int count) {
    List<LocalCall> answers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      answers.add(call(router, LocalCall.Kind.PROPOSE, prefix + i + "=" + i));
    }
    return answers.stream().mapToLong(answer -> join(answer).index()).max().orElseThrow();
  }

  String ask(PeerId peer, long atLeast, String key) {
    TestProbe<GroupCall.Reply> probe = kit.createTestProbe(GroupCall.Reply.class);
    replicas.get(peer).tell(new GroupCall.Query(GROUP, 1, atLeast, Bytes.utf8(key), probe.ref()));
    GroupCall.Answers answers = (GroupCall.Answers) probe.receiveMessage();
    return answers.answers().get(0).bytes().asUtf8();
  }

  LocalCall call(ActorRef<GroupRouter.Command> router, LocalCall.Kind kind, String text) {
    LocalCall call = open(kind, Bytes.utf8(text));
    router.tell(call);
    return call;
  }

  LocalCall propose(LocalReplica replica, Bytes command) {
    LocalCall call = open(LocalCall.Kind.PROPOSE, command);
    replica.propose(call);
    return call;
  }

  LocalCall open(LocalCall.Kind kind, Bytes bytes) {
    return OpenCalls.get(kit.system())
        .open(new LocalCall(kind, 0, bytes), settings().calls().timeout());
  }

  static Applied join(LocalCall call) {
    return call.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  PeerId leader() {
    return await()
        .until(
            () ->
                statuses.values().stream()
                    .filter(status -> status.role() == Role.LEADER)
                    .max((x, y) -> Long.compare(x.term(), y.term()))
                    .map(GroupStatus::replica),
            Optional::isPresent)
        .orElseThrow();
  }
}
