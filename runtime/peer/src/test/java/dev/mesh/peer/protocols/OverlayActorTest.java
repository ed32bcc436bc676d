package dev.mesh.peer.protocols;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.NeighboursChanged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.overlay.Candidate;
import dev.mesh.protocols.overlay.OverlayMessage;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three peers become neighbours over sockets, rest, and part when one stops, restarts or leaves.
 */
class OverlayActorTest {
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
              """)
          .withFallback(ConfigFactory.load());

  private final List<Peer> peers = List.of(new Peer("a"), new Peer("b"), new Peer("c"));

  /** A peer with an overlay actor and nothing else. */
  private static final class Peer {
    final ActorTestKit kit = ActorTestKit.create(CONFIG);
    final PeerId id;
    final PeerContext context;
    final PeerRefs refs = new PeerRefs(kit.system());
    final String address =
        ClusterMembership.hostPort(Cluster.get(kit.system()).selfMember().address());

    Peer(String name) {
      id = new PeerId(name);
      context = TestPeer.context(CONFIG, id, 1, refs, address);
    }

    void start() {
      start(OverlayActor.create(context, (subject, event, times) -> {}, Duration.ofMillis(100)));
    }

    void start(Behavior<OverlayActor.Command> overlay) {
      kit.system()
          .systemActorOf(
              Behaviors.setup(guardian -> {
                guardian.spawn(overlay, PeerActor.OVERLAY.path());
                return Behaviors.empty();
              }),
              PeerRefs.guardian(1),
              Props.empty());
    }
  }

  @AfterEach
  void stop() {
    peers.forEach(peer -> peer.kit.shutdownTestKit());
  }

  @Test
  void keepsNeighboursUntilTheyAreSilentOrLeave() {
    Peer a = peers.get(0);
    Peer b = peers.get(1);
    Peer c = peers.get(2);
    for (Peer peer : peers) {
      peers.forEach(other -> peer.refs.learn(new Contact(other.id, 1, other.address)));
      peer.context.updates().publish(new DirectoryChanged(registry(1, peers)));
      peer.start();
    }
    awaitNeighbours(a, b, c);
    awaitNeighbours(b, a, c);
    awaitNeighbours(c, a, b);
    c.kit.shutdownTestKit();
    awaitNeighbours(a, b);
    awaitNeighbours(b, a);
    a.context.updates().publish(new DirectoryChanged(registry(2, List.of(a))));
    awaitNeighbours(a);
  }

  @Test
  @Tag("lane2")
  void restsFromLevel5OnUntilTheFailureDetectorHasNews() {
    Peer a = peers.get(0);
    List<OverlayMessage> heard = startAWithAPlayedB();
    await().until(() -> count(heard, OverlayMessage.Link.class) > 30);
    assertEquals(0, count(heard, OverlayMessage.Rest.class), "a peer of 0.6 cannot read it");

    a.context
        .updates()
        .publish(new DirectoryChanged(registry(2, peers.subList(0, 2)).startingAt(Build.LEVEL_5)));
    await().until(() -> count(heard, OverlayMessage.Rest.class) > 0);

    heard.clear();
    a.context
        .updates()
        .publish(
            new HealthChanged(
                new HealthReport(
                    Map.of(), List.of(), Set.of(a.id), Map.of(), Map.of(), Set.of(), true)));
    await().until(() -> count(heard, OverlayMessage.Link.class) > 5);
  }

  @Test
  void dropsTheEarlierIncarnationOfANeighbourThatHasRestarted() {
    Peer a = peers.get(0);
    Peer b = peers.get(1);
    startAWithAPlayedB();
    awaitNeighbours(a, b);
    List<PeerUpdate> changes = new CopyOnWriteArrayList<>();
    Behavior<PeerUpdate> collector =
        Behaviors.receiveMessage(change -> {
          changes.add(change);
          return Behaviors.same();
        });
    a.context.updates().subscribe(a.kit.spawn(collector), Set.of(NeighboursChanged.class));
    a.refs.learn(new Contact(b.id, 2, b.address));
    await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          confirmAsB(); // so that silence is not the reason
          return changes.contains(new NeighboursChanged(List.of()));
        });
  }

  /** Returns what b hears. It answers each message, and never asks for an answer. */
  private List<OverlayMessage> startAWithAPlayedB() {
    Peer a = peers.get(0);
    Peer b = peers.get(1);
    List<OverlayMessage> heard = new CopyOnWriteArrayList<>();
    b.start(
        Behaviors.receiveMessage(message -> {
          heard.add(((OverlayActor.FromPeer) message).message());
          confirmAsB();
          return Behaviors.same();
        }));
    a.refs.learn(new Contact(b.id, 1, b.address));
    a.context
        .updates()
        .publish(new DirectoryChanged(registry(1, List.of(a, b)).startingAt(Build.LEVEL_4)));
    a.start();
    return heard;
  }

  private void confirmAsB() {
    Peer a = peers.get(0);
    Peer b = peers.get(1);
    b.refs
        .<OverlayActor.FromPeer>at(new Contact(a.id, 1, a.address), PeerActor.OVERLAY)
        .tell(
            new OverlayActor.Rested(
                new OverlayMessage.Rest(new Candidate(b.id, 1, b.address, "zone"), 1)));
  }

  private static long count(List<OverlayMessage> messages, Class<?> kind) {
    return messages.stream().filter(kind::isInstance).count();
  }

  private static void awaitNeighbours(Peer of, Peer... expected) {
    Set<PeerId> ids = new HashSet<>();
    for (Peer peer : expected) {
      ids.add(peer.id);
    }
    await().until(() -> Set.copyOf(of.context.state().neighbours()).equals(ids));
  }

  private static Directory registry(long version, List<Peer> peers) {
    SortedMap<PeerId, PeerEntry> registered = new TreeMap<>();
    for (Peer peer : peers) {
      registered.put(peer.id, new PeerEntry(peer.address, "zone", Directory.PeerStatus.ACTIVE));
    }
    return new Directory(version, 1, registered, new TreeMap<>());
  }
}
