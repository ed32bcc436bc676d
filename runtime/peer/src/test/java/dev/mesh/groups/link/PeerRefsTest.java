package dev.mesh.groups.link;

import static dev.mesh.testing.Patience.SOON;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.peer.protocols.ClusterMembership;
import dev.mesh.peer.protocols.DiscoveryActor.Greeting;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Announcement;
import dev.mesh.protocols.discovery.ClusterReport;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.Hello;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that messages reach an actor even if other peers knew its address before it started. */
class PeerRefsTest {
  private static final Config CONFIG =
      ConfigFactory.parseString(
              """
              pekko.actor.provider = cluster
              pekko.remote.artery {
                canonical { hostname = "127.0.0.1", port = 0 }
                advanced.maximum-frame-size = 1 MiB
                advanced.compression.actor-refs.advertisement-interval = 100ms
              }
              """)
          .withFallback(ConfigFactory.load());

  @TempDir Path folder;

  private final ActorTestKit here = ActorTestKit.create("mesh", CONFIG);
  private ActorTestKit there = ActorTestKit.create("mesh", CONFIG);

  @AfterEach
  void stop() {
    there.shutdownTestKit();
    here.shutdownTestKit();
  }

  @Test
  void reachesADiscoveryActorThatWasGreetedBeforeItStarted() {
    int manyAdvertisements = 100;
    AtomicInteger heard = new AtomicInteger();
    PeerRefs refs = new PeerRefs(here.system());
    String address = address(there);
    for (int early = 0; early < 10; early++) {
      refs.greet(address, greeting());
    }
    there
        .system()
        .systemActorOf(
            guardian(greeting -> heard.incrementAndGet()), PeerRefs.guardian(5), Props.empty());
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          refs.greet(address, greeting());
          return heard.get() >= manyAdvertisements;
        });
  }

  @Test
  void startsAllActorsBeforeTheFirstHello() {
    TestProbe<Greeting> greeted = here.createTestProbe(Greeting.class);
    here.system().systemActorOf(guardian(greeted.ref()::tell), PeerRefs.guardian(1), Props.empty());
    there.shutdownTestKit();
    there = ActorTestKit.create("mesh", peerWithSeed(address(here)));
    Mesh.get(there.system());
    Hello first = greeted.receiveMessage(SOON).hello();

    PeerRefs refs = new PeerRefs(here.system());
    TestProbe<ActorIdentity> found = here.createTestProbe(ActorIdentity.class);
    Set<String> missing = new TreeSet<>();
    for (PeerActor actor : PeerActor.values()) {
      Adapter.toClassic(refs.at(first.sender(), actor))
          .tell(new Identify(actor.path()), Adapter.toClassic(found.ref()));
      if (found.receiveMessage(SOON).getActorRef().isEmpty()) {
        missing.add(actor.path());
      }
    }
    assertEquals(Set.of(), missing);
  }

  private Config peerWithSeed(String seed) {
    return ConfigFactory.parseString(
            "mesh { manage-cluster = on, expect = 2, seeds = [\"%s\"], data-dir = \"%s\" }"
                .formatted(seed, folder))
        .withFallback(CONFIG);
  }

  private static Behavior<Void> guardian(Consumer<Greeting> discovery) {
    return Behaviors.setup(context -> {
      context.spawn(
          Behaviors.<Greeting>receiveMessage(greeting -> {
            discovery.accept(greeting);
            return Behaviors.same();
          }),
          PeerActor.DISCOVERY.path());
      return Behaviors.empty();
    });
  }

  private static Greeting greeting() {
    PeerId peer = new PeerId("a");
    return new Greeting(
        new Hello(
            "mesh",
            1,
            new Contact(peer, 1, "host:1"),
            false,
            new Announcement(peer, 0, Optional.empty(), Optional.empty(), Optional.empty()),
            new ClusterReport(false, List.of(), false, Optional.empty()),
            List.of()));
  }

  private static String address(ActorTestKit kit) {
    return ClusterMembership.hostPort(Cluster.get(kit.system()).selfMember().address());
  }
}
