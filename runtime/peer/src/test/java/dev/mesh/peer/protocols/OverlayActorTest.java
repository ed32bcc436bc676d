package dev.mesh.peer.protocols;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.discovery.Contact;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Three peers become neighbours over sockets, until one stops and one leaves. */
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
      kit.system()
          .systemActorOf(
              Behaviors.setup(
                  guardian -> {
                    guardian.spawn(
                        OverlayActor.create(
                            context, (subject, event, times) -> {}, Duration.ofMillis(100)),
                        PeerActor.OVERLAY.path());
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
