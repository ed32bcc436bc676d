package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.peer.Peer;
import dev.mesh.peer.join.JoinException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.Leave;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Peers that do not fit the running application "shop" say why, and stop. */
@Tag("lane2")
class RefusedJoinTest {
  private static final String COMMON =
      """
      pekko.actor.provider = cluster
      pekko.cluster.jmx.enabled = off
      pekko.coordinated-shutdown.run-by-actor-system-terminate = off
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
      mesh { manage-cluster = on, replication.groups = 1, discovery.contact-timeout = 600ms }
      """;

  private static final List<ActorSystem<?>> SYSTEMS = new ArrayList<>();

  @TempDir static Path folder;
  private static Mesh shop;
  private static String seed;
  private static String joining;

  @BeforeAll
  static void start() {
    shop = Mesh.get(system("shop", "mesh.expect = 1")).ready().toCompletableFuture().join();
    ClusterSingleton.get(shop.system()).init(SingletonActor.of(Behaviors.ignore(), "Till"));
    seed = "127.0.0.1:" + shop.system().address().getPort().orElseThrow();
    joining =
        "mesh { expect = 0, seeds = [\"%s\"], discovery.contact-timeout = 600ms }\n"
            .formatted(seed);
  }

  @AfterAll
  static void stop() {
    try {
      assertEquals(Set.of(shop.self()), Peer.get(shop.system()).state().registry());
    } finally {
      SYSTEMS.forEach(ActorSystem::terminate);
      SYSTEMS.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
    }
  }

  @Test
  void aLaunchedPeerNamesBothActorSystems() {
    try (TestNode peer = TestNode.start(newFolder(), joining)) {
      String why = failureOf(peer.node().ended());
      assertHas("at %s is named 'shop' and that of this peer 'mesh'".formatted(seed), why);
      assertHas("--witness", why);
    }
  }

  @Test
  void aWitnessStaysOutOfAClusterWhoseSingletonsHaveNoRole() {
    try (TestNode witness = TestNode.start(newFolder(), joining + "mesh.zone = witness")) {
      assertHas("the singletons [Till] would stall", failureOf(witness.node().ended()));
    }
  }

  @Test
  void anEmbeddedPeerNamesTheSettingsThatDiffer() {
    String other =
        """
        pekko.cluster.downing-provider-class = dev.mesh.node.MeshDowningProvider
        pekko.cluster.sharding.number-of-shards = 7
        """;
    Mesh mesh = Mesh.get(system("shop", joining + other));
    String why = failureOf(mesh.ready());
    assertHas("downing-provider-class is \"\" at %s and \"dev.mesh.node.".formatted(seed), why);
    assertHas("number-of-shards is 1000 at %s and 7 at this peer".formatted(seed), why);
    assertEquals(why, mesh.failed().toCompletableFuture().join().getMessage());
  }

  @Test
  void anApplicationWithSeedNodesNamesBothActorSystems() {
    Mesh mesh = Mesh.get(system("store", seedNodes("store")));
    assertHas("is named 'shop' and that of this peer 'store'", failureOf(mesh.ready()));
  }

  /** On a busy machine, Pekko ends the system before the values, or the peer, are there. */
  @Test
  void anApplicationWithSeedNodesLearnsThatPekkoHasRefusedIt() {
    ActorSystem<?> system =
        system("shop", seedNodes("shop") + "pekko.cluster.sharding.number-of-shards = 7");
    String why;
    try {
      why = failureOf(Mesh.get(system).ready());
    } catch (JoinException e) {
      why = e.getMessage();
    }
    assertHas("pekko.cluster.sharding.number-of-shards", why);
  }

  /** Without its checkers, a member sends no settings of sharding, as if it lacked the module. */
  @Test
  void aMemberWithoutShardingIsNotRefused() {
    String plain =
        """
        pekko.cluster.configuration-compatibility-check.checkers {
          pekko-cluster-sharding = "", pekko-cluster-sharding-hash-extractor = ""
        }
        """;
    Cluster member = Cluster.get(system("shop", seedNodes("shop") + plain));
    await().until(() -> member.selfMember().status().equals(MemberStatus.up()));
    member.manager().tell(Leave.create(member.selfMember().address()));
    await().until(member::isTerminated);
  }

  private static String seedNodes(String system) {
    return "mesh.manage-cluster = off, pekko.cluster.seed-nodes = [\"pekko://%s@%s\"]\n"
        .formatted(system, seed);
  }

  private static String failureOf(CompletionStage<?> stage) {
    return assertThrows(ExecutionException.class, () -> stage.toCompletableFuture().get())
        .getCause()
        .getMessage();
  }

  private static ActorSystem<?> system(String name, String settings) {
    Config config =
        ConfigFactory.parseString(COMMON + settings)
            .withFallback(ConfigFactory.parseMap(Map.of("mesh.data-dir", newFolder().toString())));
    ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), name, ConfigFactory.load(config));
    SYSTEMS.add(system);
    return system;
  }

  private static Path newFolder() {
    return folder.resolve(UUID.randomUUID().toString());
  }
}
