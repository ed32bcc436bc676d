package dev.mesh.peer.protocols;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.join.JoinCheck;
import dev.mesh.peer.protocols.DiscoveryActor.Command;
import dev.mesh.peer.protocols.DiscoveryActor.Greeting;
import dev.mesh.peer.protocols.DiscoveryActor.PeerStops;
import dev.mesh.peer.protocols.DiscoveryActor.Report;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.discovery.Announcement;
import dev.mesh.protocols.discovery.ClusterReport;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.reputation.ReputationEvent;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the discovery actor of one peer. The test plays a second peer, in another actor system. */
class DiscoveryActorTest {
  private static final int VERSION = Hello.PROTOCOL_VERSION;
  private static final PeerId SELF = new PeerId("self");
  private static final PeerId OTHER = new PeerId("other");
  private static final FoundingSet BOTH = FoundingSet.of(List.of(SELF, OTHER));
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              mesh { name = "mine", expect = 2, discovery.contact-timeout = 600ms }
              """)
          .withFallback(ConfigFactory.load());

  private record Seen(PeerId subject, ReputationEvent event, int times) {}

  @TempDir Path folder;

  private final ActorTestKit kit = ActorTestKit.create(CONFIG);
  private final ActorTestKit otherKit = ActorTestKit.create(CONFIG);
  private final TestProbe<Greeting> other = otherKit.createTestProbe(Greeting.class);
  private final TestProbe<Seen> seen = kit.createTestProbe(Seen.class);
  private final List<Report> reports = new CopyOnWriteArrayList<>();
  private final PeerRefs refs = new PeerRefs(kit.system());
  private Store store;
  private PeerContext peer;
  private ActorRef<Command> discovery;

  @BeforeEach
  void start() {
    otherKit
        .system()
        .systemActorOf(
            Behaviors.setup(context -> {
              context.spawn(
                  Behaviors.<Greeting>receiveMessage(greeting -> {
                    other.getRef().tell(greeting);
                    return Behaviors.same();
                  }),
                  PeerActor.DISCOVERY.path());
              return Behaviors.empty();
            }),
            PeerRefs.guardian(1),
            Props.empty());
    store = Store.open(folder, StoreSettings.of(CONFIG));
    peer = TestPeer.context(CONFIG, SELF, 1, refs, address(kit));
    discovery =
        kit.spawn(
            DiscoveryActor.create(
                new DiscoveryActor.Environment(
                    peer,
                    PeerMetadata.in(store),
                    List.of(address(otherKit)),
                    kit.spawn(Behaviors.receiveMessage(this::onReport)),
                    (peer, event, times) -> seen.getRef().tell(new Seen(peer, event, times)),
                    new JoinCheck(kit.system(), true))));
  }

  private Behavior<Report> onReport(Report report) {
    reports.add(report);
    return Behaviors.same();
  }

  private <R extends Report> R awaitReport(Class<R> kind) {
    await().until(() -> reports.stream().anyMatch(kind::isInstance));
    return reports.stream().filter(kind::isInstance).map(kind::cast).findFirst().orElseThrow();
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
    otherKit.shutdownTestKit();
    store.close();
  }

  @Test
  void greetsASeedUntilItAnswers() {
    Hello first = hello();
    Hello second = hello();
    assertEquals(SELF, first.sender().peer());
    assertEquals("mine", first.meshName());
    assertEquals(2, first.announcement().expect());
    assertTrue(second.wantsAnswer());
  }

  @Test
  void refusesAPeerOfAnotherMeshNameAndReportsBothNames() {
    LoggingTestKit.warn("it belongs to the mesh named 'theirs' and this peer to 'mine'")
        .expect(kit.system(), () -> say("theirs", VERSION, announcement(Optional.empty())));
    assertRefused();
  }

  @Test
  void refusesAPeerOfAnotherProtocolVersionAndReportsBothVersions() {
    LoggingTestKit.warn("it speaks protocol version 99 and this peer version " + VERSION)
        .expect(kit.system(), () -> say("mine", 99, announcement(Optional.empty())));
    assertRefused();
  }

  /**
   * Checks that a refused peer is not added to the known peers, but still gets an answer, so that
   * it can report the reason.
   */
  private void assertRefused() {
    assertEquals(new Seen(OTHER, ReputationEvent.REFUSED_MESSAGE, 1), seen.receiveMessage(SOON));
    await().until(() -> !hello().wantsAnswer());
    assertEquals(Optional.empty(), refs.address(OTHER));
  }

  @Test
  void foundsTheMeshWithAPeerOfTheSameNameAndSavesIt() {
    say("mine", VERSION, announcement(Optional.empty()));
    await().until(() -> refs.address(OTHER).isPresent());
    await().until(() -> hello().announcement().candidate().isPresent());
    say("mine", VERSION, announcement(Optional.of(BOTH)));
    FoundedMesh mesh = awaitReport(Report.Founded.class).mesh();
    assertEquals(BOTH, mesh.founders());
    PeerMetadata metadata = PeerMetadata.in(store);
    assertEquals(Optional.of(BOTH), metadata.promise());
    assertEquals(Optional.of(mesh), metadata.mesh());
    assertEquals(List.of(new Contact(OTHER, 1, address(otherKit))), metadata.contacts());
    await().until(() -> hello().announcement().mesh().equals(Optional.of(mesh)));
    refusesAnotherMeshOfTheSameName();
  }

  private void refusesAnotherMeshOfTheSameName() {
    PeerId third = new PeerId("third");
    FoundedMesh theirs = FoundedMesh.by(FoundingSet.of(List.of(OTHER, third)));
    Announcement of =
        new Announcement(
            OTHER, 2, Optional.empty(), Optional.of(theirs.founders()), Optional.of(theirs));
    LoggingTestKit.warn("it belongs to mesh " + theirs.id())
        .expect(kit.system(), () -> say("mine", VERSION, of));
  }

  @Test
  void acceptsAStopNoticeOnlyForTheCurrentIncarnationOfARegisteredPeer() {
    PeerId stranger = new PeerId("stranger");
    refs.learn(new Contact(stranger, 1, "stranger:1"));
    refs.learn(new Contact(OTHER, 7, address(otherKit)));
    PeerEntry entry = new PeerEntry("host:1", "zone", PeerStatus.ACTIVE);
    TreeMap<PeerId, PeerEntry> registered = new TreeMap<>(Map.of(SELF, entry, OTHER, entry));
    peer.updates()
        .publish(new PeerUpdate.DirectoryChanged(new Directory(1, 1, registered, new TreeMap<>())));
    discovery.tell(new PeerStops(stranger, 1));
    discovery.tell(new PeerStops(SELF, 1));
    discovery.tell(new PeerStops(OTHER, 8));
    discovery.tell(new PeerStops(OTHER, 7));
    await().until(() -> peer.state().hasStopped(OTHER, 7));
    assertFalse(peer.state().hasStopped(stranger, 1));
    assertFalse(peer.state().hasStopped(SELF, 1));
    assertFalse(peer.state().hasStopped(OTHER, 8));
  }

  /** In the test's configuration the application manages the cluster. */
  @Test
  void reportsThatTheClusterHasRemovedAnEmbeddedPeer() {
    say("mine", VERSION, announcement(Optional.of(BOTH)));
    Cluster cluster = Cluster.get(kit.system());
    cluster.manager().tell(Join.create(cluster.selfMember().address()));
    await().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    assertFalse(reports.stream().anyMatch(Report.SystemObsolete.class::isInstance));
    cluster.manager().tell(new Down(cluster.selfMember().address()));
    assertEquals(
        "its cluster has removed this peer", awaitReport(Report.SystemObsolete.class).why());
  }

  @Test
  void doesNotReportAnApplicationThatLeavesItsCluster() {
    Cluster cluster = Cluster.get(kit.system());
    cluster.manager().tell(Join.create(cluster.selfMember().address()));
    await().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    kit.system().terminate();
    await().until(() -> kit.system().whenTerminated().isCompleted());
    assertFalse(reports.stream().anyMatch(Report.SystemObsolete.class::isInstance));
  }

  private Hello hello() {
    return other.receiveMessage(SOON).hello();
  }

  private Void say(String mesh, int version, Announcement announcement) {
    discovery.tell(
        new Greeting(
            new Hello(
                mesh,
                version,
                new Contact(OTHER, 1, address(otherKit)),
                true,
                announcement,
                new ClusterReport(false, List.of(), false, Optional.empty()),
                List.of())));
    return null;
  }

  private static Announcement announcement(Optional<FoundingSet> promise) {
    return new Announcement(OTHER, 2, Optional.of(BOTH), promise, Optional.empty());
  }

  private static String address(ActorTestKit of) {
    return ClusterMembership.hostPort(Cluster.get(of.system()).selfMember().address());
  }
}
