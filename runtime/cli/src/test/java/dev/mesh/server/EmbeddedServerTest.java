package dev.mesh.server;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.command;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.events.PeerMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("lane2")
class EmbeddedServerTest {
  private static final String APPLICATION =
      """
      pekko.loglevel = WARNING
      pekko.actor.provider = cluster
      pekko.cluster.jmx.enabled = off
      pekko.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms }
      pekko.cluster.periodic-tasks-initial-delay = 100ms
      pekko.coordinated-shutdown.run-by-actor-system-terminate = off
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
      mesh { manage-cluster = on, replication.groups = 1 }
      """;

  private static final String LOCAL = "pekko.actor.provider = local\n";

  @TempDir private Path folder;
  private final List<ActorSystem<?>> systems = new ArrayList<>();

  @AfterEach
  void terminate() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void anOperatorCommandsTwoPeersInOneApplication() throws IOException {
    int seed = Ports.free();
    int first = Ports.free();
    int second = Ports.free();
    String both = "mesh { expect = 2, seeds = [\"127.0.0.1:%d\"] }\n".formatted(seed);
    String seedPort = "pekko.remote.artery.canonical.port = %d\n".formatted(seed);
    Mesh a = Mesh.get(system("a", both + seedPort + "mesh.http.port = " + first));
    Mesh b = Mesh.get(system("b", both + "mesh.http.port = " + second));
    for (Mesh peer : List.of(a, b)) {
      peer.ready().toCompletableFuture().join();
      await().until(() -> peer.mode() == PeerMode.NORMAL);
    }

    assertHas(b.self() + " gets no new tasks", run(first, "drain b"));
    run(second, "backup " + folder.resolve("backups"));
    try (var backups = Files.list(folder.resolve("backups"))) {
      assertEquals(1, backups.filter(Files::isDirectory).count());
    }
    assertHas(b.self() + " has left the mesh", run(second, "leave"));

    b.left().toCompletableFuture().join();
    await().until(() -> !isOpen(second));
    assertFalse(b.system().whenTerminated().isCompleted());
    assertTrue(Files.exists(folder.resolve("b").resolve("last-report.json")));
    assertTrue(isOpen(first));
    terminate();
    assertFalse(isOpen(first));
  }

  @Test
  void doesNotStartAPeerWhoseServerIsUnsafeOrHasNoPort() throws IOException {
    ActorSystem<?> open = system("open", LOCAL + "mesh.http { host = \"0.0.0.0\", port = 0 }");
    assertHas("mesh.security.keys", assertThrows(ConfigException.class, () -> Mesh.get(open)));
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ActorSystem<?> late = system("late", LOCAL + "mesh.http.port = " + taken.getLocalPort());
      assertHas(
          ":" + taken.getLocalPort(),
          assertThrows(UncheckedIOException.class, () -> Mesh.get(late)));
    }
    assertFalse(Files.exists(folder.resolve("open")) || Files.exists(folder.resolve("late")));
  }

  /** The server would refuse the host, so a start shows that the peer has no server. */
  @Test
  void startsNoServerUnlessTheApplicationSetsThePort() {
    assertEquals("a", Mesh.get(system("a", "mesh.http.host = \"0.0.0.0\"")).self().name());
  }

  private ActorSystem<?> system(String name, String settings) {
    Config config =
        ConfigFactory.parseString(APPLICATION + settings)
            .withFallback(
                ConfigFactory.parseMap(
                    Map.of(
                        "mesh.peer-name", name, "mesh.data-dir", folder.resolve(name).toString())));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "app", config);
    systems.add(system);
    return system;
  }

  private static String run(int port, String words) {
    return command(0, words + " --mesh=http://127.0.0.1:" + port);
  }

  private static boolean isOpen(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
