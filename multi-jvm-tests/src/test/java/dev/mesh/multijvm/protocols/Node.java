package dev.mesh.multijvm.protocols;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.events.PeerMode;
import dev.mesh.multijvm.support.MeshNodeSpec;
import dev.mesh.peer.Peer;
import dev.mesh.peer.state.PeerState;
import dev.mesh.protocols.PeerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** One of the three peers, as a {@link Spec} sees it. The peer is named after its role. */
final class Node extends MeshNodeSpec {
  static final List<String> ROLES = List.of("a", "b", "c");

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Path folder;
  private int restarts;

  private Node(Path data) {
    super(new Roles(ROLES, config(data)));
    this.folder = data.getParent();
  }

  public static void main(String[] args) {
    main(() -> new Node(Path.of(args[0])));
  }

  private static Config config(Path data) {
    return ConfigFactory.parseString(
        """
        mesh {
          expect = 3
          manage-cluster = on
          data-dir = "%s"
          peer-name = %s
          capabilities = [%2$s]
          gossip.interval = 200ms
          heartbeat { interval = 300ms, timeout = 4s }
          pbft { trust-list = "%s", view-change-timeout = 500ms }
        }
        pekko {
          loggers = ["org.apache.pekko.event.slf4j.Slf4jLogger"]
          loglevel = INFO
          actor.provider = cluster
          remote.artery.transport = tcp
          remote.artery.advanced.maximum-frame-size = 1 MiB
          # The multi-node testkit is only available in an older version.
          fail-mixed-versions = off
          cluster {
            downing-provider-class = "dev.mesh.node.MeshDowningProvider"
            run-coordinated-shutdown-when-down = off
            jmx.enabled = off
            periodic-tasks-initial-delay = 200ms
            gossip-interval = 250ms
            leader-actions-interval = 250ms
          }
        }
        """
            .formatted(data, data.getFileName(), PbftSpec.trustList(data.getParent())));
  }

  /** Returns the file that a role creates when it has passed a spec. */
  static Path passed(Path folder, Spec spec, String role) {
    return folder.resolve(spec.name() + "." + role);
  }

  @Override
  protected void test() throws Exception {
    for (Spec spec : ProtocolsIT.SPECS) {
      awaitThreePeers();
      barrier(spec.name());
      spec.run(this);
      Files.createFile(passed(folder, spec, myself().name()));
    }
  }

  private void awaitThreePeers() {
    get(mesh().ready());
    eventually(
        () -> {
          assertEquals(PeerMode.NORMAL, mesh().mode());
          assertEquals(ROLES.size(), state().reachable().size());
        });
  }

  /** Returns the peer in the current actor system. */
  Mesh mesh() {
    return Mesh.get(typedSystem());
  }

  PeerState state() {
    return Peer.get(typedSystem()).state();
  }

  PeerId id(String role) {
    return state().directory().peersCalled(role).get(0);
  }

  /**
   * Terminates the actor system of "c" without any farewell, and starts a new one on its data. All
   * roles call this.
   *
   * @param meanwhile runs at "a" while "c" is down
   */
  void restartC(Runnable meanwhile) throws IOException {
    Path mayStart = folder.resolve("restart-" + ++restarts);
    if (is("c")) {
      replaceSystem(mayStart);
      awaitThreePeers();
    } else if (is("a")) {
      awaitDisconnection("c");
      meanwhile.run();
      Files.createFile(mayStart);
      awaitConnection("c");
      Files.createFile(folder.resolve("restarted-" + restarts));
    }
    // The conductor would open a barrier without "c" while that role is not connected.
    Path restarted = folder.resolve("restarted-" + restarts);
    eventually(() -> assertTrue(Files.exists(restarted)));
    barrier("restarted");
  }

  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().pollDelay(Duration.ZERO).atMost(TIMEOUT).untilAsserted(assertion);
  }

  static <T> T get(CompletionStage<T> stage) {
    return stage
        .toCompletableFuture()
        .copy()
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }
}
