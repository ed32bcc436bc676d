package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.Application;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two instances of {@link WitnessedShop} and {@code mesh up --witness} are a mesh. */
@Tag("long")
class ApplicationWitnessIT {
  private static final String SETTINGS =
      """
      pekko.actor.provider = cluster
      pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
      pekko.remote.artery.advanced.maximum-frame-size = 1 MiB
      pekko.persistence.journal.plugin = mesh.persistence.replicated.journal
      pekko.cluster { roles += app, sharding.role = app, singleton.role = app }
      pekko.cluster.sharding.number-of-shards = 10
      mesh { expect = 2, replication.groups = 2, data-dir = "%s" }
      mesh.heartbeat { interval = 500ms, timeout = 4s }
      shop.port = %d
      """;

  @TempDir Path folder;

  private final int firstPort = Ports.free();
  private final int secondPort = Ports.free();

  @Test
  void eitherInstanceCanDieIfTheMeshManagesTheCluster() throws IOException {
    killInTurn(
        "ApplicationWitnessIT-managed",
        """
        mesh { manage-cluster = on, seeds = ["127.0.0.1:%d", "127.0.0.1:%d"] }
        """);
  }

  @Test
  void eitherInstanceCanDieIfTheApplicationManagesTheCluster() throws IOException {
    killInTurn(
        "ApplicationWitnessIT-resolver",
        """
        pekko.cluster {
          seed-nodes = ["pekko://shop@127.0.0.1:%d", "pekko://shop@127.0.0.1:%d"]
          downing-provider-class = org.apache.pekko.cluster.sbr.SplitBrainResolverProvider
          split-brain-resolver { stable-after = 5s, down-all-when-unstable = off }
          down-removal-margin = 1s
        }
        """);
  }

  /** At the second kill, the witness becomes the oldest member of the cluster. */
  private void killInTurn(String test, String cluster) throws IOException {
    try (Application first = instance(test, "a", firstPort, cluster);
        Application second = instance(test, "b", secondPort, cluster);
        PeerProcess witness = witness(test)) {
      first.start();
      second.start();
      witness.start();
      second.awaitAnswer("/machine");
      awaitHealthy(witness);
      int before = useEverything(first);

      first.jvm().close(); // SIGKILL
      int between = useEverything(second);
      assertTrue(between > before, "the journal has kept the count");

      first.start();
      first.awaitAnswer("/machine");
      awaitHealthy(witness);
      second.jvm().close(); // SIGKILL
      assertTrue(useEverything(first) > between, "the journal has kept the count");
    }
  }

  /** Returns the count of the sharded entity. */
  private static int useEverything(Application instance) {
    Stream.of("/task", "/memory", "/lock", "/singleton").forEach(instance::awaitAnswer);
    return Integer.parseInt(
        await("the entity answers")
            .atMost(TestPeer.TIMEOUT)
            .until(() -> instance.get("/entity"), Optional::isPresent)
            .orElseThrow());
  }

  private static void awaitHealthy(PeerProcess witness) {
    witness.awaitHealth("ok");
    await()
        .atMost(TestPeer.TIMEOUT)
        .untilAsserted(() -> {
          var status = witness.client().get("/v1/status").body();
          assertTrue(status.path("verdict").asText().equals("healthy"), status::toString);
        });
  }

  private Application instance(String test, String name, int port, String cluster)
      throws IOException {
    int http = Ports.free();
    Path file =
        Files.writeString(
            folder.resolve(name + ".conf"),
            SETTINGS.formatted(port, folder.resolve(name), http)
                + cluster.formatted(firstPort, secondPort));
    return new Application(test, name, WitnessedShop.class.getName(), file, http);
  }

  private PeerProcess witness(String test) {
    int http = Ports.free();
    return new PeerProcess(
        "w",
        PeerLogs.of(test, "w"),
        PeerAddress.local(http),
        folder.resolve("executions"),
        List.of(),
        List.of(
            "up",
            "--witness",
            "--seeds=127.0.0.1:%d,127.0.0.1:%d".formatted(firstPort, secondPort),
            "--port=" + Ports.free(),
            "--http=" + http,
            "--data=" + folder.resolve("w")));
  }
}
