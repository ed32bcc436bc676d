package dev.mesh.peer.protocols;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.events.MeshEvent;
import dev.mesh.gossip.GossipException;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerState;
import dev.mesh.peer.state.PeerUpdate.FactsChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.NeighboursChanged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.Version;
import dev.mesh.protocols.gossip.aggregation.Aggregate;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Two peers gossip over sockets, and their applications read the result. */
class GossipActorTest {
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              mesh.gossip.interval = 200ms
              """)
          .withFallback(ConfigFactory.load());

  private final Peer a = new Peer("a", 1);
  private final Peer b = new Peer("b", 3);

  /** A peer that does nothing but gossip. */
  private static final class Peer {
    final ActorTestKit kit = ActorTestKit.create(CONFIG);
    final PeerRefs refs = new PeerRefs(kit.system());
    final GossipHub hub = new GossipHub();
    final PeerContext context;
    final PeerState state;
    final String address =
        ClusterMembership.hostPort(Cluster.get(kit.system()).selfMember().address());
    final int queued;
    final List<PeerId> misbehaved = new CopyOnWriteArrayList<>();

    Peer(String name, int queued) {
      this.context = TestPeer.context(CONFIG, new PeerId(name), 1, refs, address);
      this.state = context.state();
      this.queued = queued;
    }

    void start() {
      start(
          GossipActor.create(
              context, hub, this::facts, (subject, outcome, times) -> misbehaved.add(subject)));
    }

    void start(Behavior<GossipActor.Command> gossip) {
      kit.system()
          .systemActorOf(
              Behaviors.setup(guardian -> {
                guardian.spawn(gossip, PeerActor.GOSSIP.path());
                return Behaviors.empty();
              }),
              PeerRefs.guardian(1),
              Props.empty());
    }

    private PeerFacts facts() {
      return facts(state.self(), 1);
    }

    PeerFacts facts(PeerId of, int running) {
      return new PeerFacts(
          of,
          new Version(1, 0),
          address,
          "zone",
          Set.of(),
          new Load(running, queued, 4, OptionalDouble.empty(), 0),
          List.of(),
          Map.of());
    }

    Contact contact() {
      return new Contact(state.self(), 1, address);
    }

    MeshGossip gossip() {
      return hub;
    }
  }

  private void startBoth() {
    a.refs.learn(b.contact());
    b.refs.learn(a.contact());
    a.start();
    b.start();
    await().until(() -> a.state.facts().size() == 2);
    await().until(() -> b.state.facts().size() == 2);
  }

  @AfterEach
  void stop() {
    a.kit.shutdownTestKit();
    b.kit.shutdownTestKit();
  }

  @Test
  void reportsPeersThatSendInvalidMessages() {
    startBoth();
    PeerId one = new PeerId("one");
    PeerId other = new PeerId("other");
    tellA(
        GossipWire.of(
            new GossipMessage.Updates(one, true, List.of(a.facts(b.state.self(), -1)), List.of())));
    tellA(
        GossipWire.of(
            new AggregationMessage.Share(
                other, 0, 1, new AggregationMessage.Mass(Double.NaN, Set.of(), Map.of()))));
    await().until(() -> a.misbehaved.containsAll(List.of(one, other)));
    assertEquals(
        2,
        a.context.events().recent().events().stream()
            .filter(event -> event.what() instanceof MeshEvent.PeerRefused)
            .count());
  }

  private void tellA(GossipWire message) {
    b.refs.<GossipWire>at(a.state.self(), PeerActor.GOSSIP).orElseThrow().tell(message);
  }

  @Test
  void spreadsEntriesAndTellsSubscribers() {
    startBoth();
    List<String> heard = new CopyOnWriteArrayList<>();
    a.gossip().publish("before/x", bytes("0")).toCompletableFuture().join();
    await().until(() -> b.gossip().get("before/x").isPresent());
    MeshGossip.Subscription all =
        b.gossip()
            .subscribe(
                "before/",
                (key, value) ->
                    heard.add(key + "=" + value.map(GossipActorTest::text).orElse("gone")));
    await().until(() -> heard.contains("before/x=0"));
    a.gossip().publish("before/x", bytes("1")).toCompletableFuture().join();
    a.gossip().publish("other", bytes("2")).toCompletableFuture().join();
    await().until(() -> heard.contains("before/x=1"));
    await().until(() -> b.gossip().get("other").isPresent());
    assertEquals(Set.of("before/x"), b.gossip().list("before/").keySet());
    b.gossip().delete("before/x").toCompletableFuture().join();
    await().until(() -> a.gossip().get("before/x").isEmpty());
    await().until(() -> heard.contains("before/x=gone"));
    assertEquals(List.of("before/x=0", "before/x=1", "before/x=gone"), heard);
    all.close();
    assertArrayEquals(bytes("2"), a.gossip().get("other").orElseThrow());
  }

  /** Among so many peers, a random choice would hardly ever hit b, and b asks for nothing. */
  @Test
  void tellsRumoursToANeighbour() {
    HashTree<PeerFacts> crowd = HashTree.empty();
    for (int i = 0; i < 5000; i++) {
      crowd = crowd.with(a.facts(new PeerId("without-contact-" + i), 1));
    }
    a.context.updates().publish(new FactsChanged(crowd));
    a.context.updates().publish(new NeighboursChanged(List.of(b.state.self())));
    a.refs.learn(b.contact());
    List<String> heard = new CopyOnWriteArrayList<>();
    b.start(
        Behaviors.receiveMessage(message -> {
          if (message instanceof GossipWire.Told it) {
            it.message().entries().forEach(entry -> heard.add(entry.key()));
          }
          return Behaviors.same();
        }));
    a.start();
    await().until(() -> a.state.facts().size() > 5000);
    List<String> keys = List.of("one", "two", "three");
    for (String key : keys) {
      a.gossip().publish(key, bytes("v")).toCompletableFuture().join();
      await().until(() -> heard.contains(key));
    }
    assertEquals(keys, heard);
  }

  @Test
  void refusesLargeEntriesAndWritesBeforeItIsAMember() {
    CompletionException early =
        assertThrows(
            CompletionException.class,
            () -> a.gossip().publish("k", bytes("v")).toCompletableFuture().join());
    assertTrue(early.getCause().getMessage().contains("not a member"), early.toString());
    startBoth();
    CompletionException large =
        assertThrows(
            CompletionException.class,
            () -> a.gossip().publish("k", new byte[4097]).toCompletableFuture().join());
    assertEquals(GossipException.class, large.getCause().getClass());
    assertTrue(large.getCause().getMessage().contains("4097 bytes"), large.toString());
  }

  @Test
  void aggregatesTheValuesOfAllPeers() {
    a.gossip().contribute("depth", () -> 10);
    a.gossip().contribute("broken", () -> Double.NaN);
    assertThrows(IllegalArgumentException.class, () -> a.gossip().contribute("load", () -> 1));
    startBoth();
    await()
        .until(() ->
            a.hub
                .aggregate("load")
                .flatMap(load -> load.count().stream().boxed().findFirst())
                .filter(count -> Math.abs(count - 2) < 0.1)
                .isPresent());
    Aggregate load = a.hub.aggregate("load").orElseThrow();
    assertEquals(0.75, load.mean(), 0.01);
    assertEquals(0.5, load.min());
    assertEquals(1, load.max());
    await().until(() -> b.hub.aggregate("depth").isPresent());
    assertEquals(10, b.hub.aggregate("depth").orElseThrow().mean(), 0.01);
    assertEquals(Optional.empty(), b.hub.aggregate("broken"));
  }

  @Test
  void aggregatesAgainWhenAPeerHasStopped() {
    startBoth();
    await().until(() -> a.hub.aggregate("load").filter(it -> it.max() == 1).isPresent());
    b.kit.shutdownTestKit();
    HealthReport alone =
        new HealthReport(
            Map.of(), List.of(), Set.of(a.state.self()), Map.of(), Map.of(), Set.of(), true);
    a.context.updates().publish(new HealthChanged(alone));
    await().until(() -> a.hub.aggregate("load").filter(it -> it.max() == 0.5).isPresent());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
