package dev.mesh.peer.shards;

import static dev.mesh.testing.Patience.scaledSeconds;
import static dev.mesh.testing.Patience.scaledSecondsText;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.serialization.WireMessage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entities run in a cluster that an application manages, whatever that cluster is like. */
@Tag("long")
class ApplicationClusterTest {
  private static final int COUNT = 24;

  record Ping(String round) implements WireMessage {}

  private record Receiver(Address address, boolean isSharded) {}

  @TempDir Path folder;

  private final List<ActorSystem<Void>> systems = new ArrayList<>();
  private final Map<String, Receiver> received = new ConcurrentHashMap<>();

  @AfterEach
  void stop() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void standInsReplaceTheEntitiesOfADeadMemberUntilItIsRemoved() {
    List<ActorSystem<Void>> peers = List.of(member(""), member(""), member("mesh.zone = witness"));
    Entities<Ping> entities = startPeers(peers);
    awaitReceivers(entities, sharded(peers.get(0)), sharded(peers.get(1)));

    Address dead = peers.get(1).address();
    peers.get(1).terminate();
    awaitReceivers(entities, sharded(peers.get(0)), standIn(peers.get(0)));
    assertTrue(obstacle(peers.get(0)).orElseThrow().contains("removes no dead member"));

    Cluster.get(peers.get(0)).down(dead);
    awaitReceivers(entities, sharded(peers.get(0)));
    assertEquals(Optional.empty(), obstacle(peers.get(0)));
  }

  @Test
  void standInsRunWhileTheOldestMemberIsNoPeer() {
    member("");
    List<ActorSystem<Void>> peers = List.of(member(""), member(""));
    awaitReceivers(startPeers(peers), standIn(peers.get(0)), standIn(peers.get(1)));
    assertTrue(obstacle(peers.get(0)).orElseThrow().contains("\"mesh-peer\""));
  }

  @Test
  void theRoleOfThePeersLeavesOtherMembersAndTheApplicationsSettingsOut() {
    String own =
        """
        pekko.cluster.roles = [mesh-peer]
        pekko.cluster.sharding { role = shop, remember-entities = on, use-lease = none }
        """;
    member("");
    List<ActorSystem<Void>> peers = List.of(member(own), member(own));
    awaitReceivers(startPeers(peers), sharded(peers.get(0)), sharded(peers.get(1)));
  }

  /** Starts a member of the cluster. Its termination is a crash: it does not leave. */
  private ActorSystem<Void> member(String settings) {
    Config config =
        ConfigFactory.parseString(
                settings
                    + """

                    mesh { manage-cluster = off, expect = 2 }
                    mesh.heartbeat { interval = 300ms, timeout = %s }
                    pekko.cluster.jmx.enabled = off
                    pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                    """
                        .formatted(scaledSecondsText(2)))
            .withFallback(MeshOfOne.config(folder.resolve("peer" + systems.size())));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "app", config);
    systems.add(system);
    Cluster.get(system).join(systems.get(0).address());
    return system;
  }

  /** Returns the entities as the first peer sees them. */
  private Entities<Ping> startPeers(List<ActorSystem<Void>> peers) {
    peers.forEach(Mesh::get);
    List<Entities<Ping>> all = new ArrayList<>();
    for (ActorSystem<Void> peer : peers) {
      Mesh.get(peer).ready().toCompletableFuture().join();
      all.add(
          Peer.get(peer)
              .shards()
              .keepAlive(new EntityType<>("test", Ping.class, COUNT, this::entity)));
    }
    return all.get(0);
  }

  private Behavior<Ping> entity(int number) {
    return Behaviors.receive((context, ping) -> {
      boolean isSharded = context.getSelf().path().toString().contains("/sharding/");
      received.put(ping.round() + number, new Receiver(context.getSystem().address(), isSharded));
      return Behaviors.same();
    });
  }

  /** Waits until every entity gets its message, and exactly these receivers occur. */
  private void awaitReceivers(Entities<Ping> entities, Receiver... expected) {
    await()
        .ignoreException(ConditionTimeoutException.class)
        .untilAsserted(() -> {
          String round = UUID.randomUUID().toString();
          List<String> keys = IntStream.range(0, COUNT).mapToObj(i -> round + i).toList();
          IntStream.range(0, COUNT).forEach(i -> entities.tell(i, new Ping(round)));
          await().atMost(scaledSeconds(1)).until(() -> received.keySet().containsAll(keys));
          assertEquals(Set.of(expected), Set.copyOf(keys.stream().map(received::get).toList()));
        });
  }

  private static Receiver sharded(ActorSystem<?> system) {
    return new Receiver(system.address(), true);
  }

  private static Receiver standIn(ActorSystem<?> system) {
    return new Receiver(system.address(), false);
  }

  private static Optional<String> obstacle(ActorSystem<?> system) {
    return Peer.get(system).shards().obstacle().map(it -> it.what() + it.remedy());
  }
}
