package dev.mesh.node;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test stands in for the cluster's core, to which the actor's requests go. */
class ClusterPaceTest {
  private ActorSystem system;

  @BeforeEach
  void start() {
    system =
        ActorSystem.create(
            "pace",
            MeshNode.configuration(
                ConfigFactory.parseString(
                    """
                    pekko.remote.artery.canonical.hostname = "127.0.0.1"
                    pekko.remote.artery.canonical.port = 0
                    """)));
  }

  @AfterEach
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  @Test
  void asksForWorkAfterAChangeUntilTheClusterIsSettled() {
    TestKit core = new TestKit(system);
    core.childActorOf(ClusterPace.props());
    Cluster cluster = Cluster.get(system);
    cluster.join(cluster.selfAddress());
    core.fishForMessage(
        Duration.ofSeconds(30),
        "a gossip round",
        message -> message == InternalClusterAction.GossipTick$.MODULE$);
    Duration pause = Duration.ofSeconds(2);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> core.receiveWhile(pause, pause, 1, message -> message).isEmpty());
  }
}
