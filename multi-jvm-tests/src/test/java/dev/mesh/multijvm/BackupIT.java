package dev.mesh.multijvm;

import static dev.mesh.multijvm.support.Programs.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.decision.Proposal;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.FileTrees;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.AssertionFailedError;

/**
 * Backs up four peers, none of which holds all groups, and restores the backup as a new mesh that
 * then grows.
 */
@Tag("lane2")
class BackupIT {
  private static final int NAMESPACES = 40;

  @TempDir private Path folder;

  // The test keeps a peer's Mesh, so no pause of a busy machine may cost that peer its place.
  @MeshTest(
      peers = 4,
      mode = MeshTest.Mode.ONE_JVM,
      settings =
          "mesh.heartbeat.timeout = 10s, pekko.cluster.failure-detector.acceptable-heartbeat-pause"
              + " = 10s")
  void aRestoredMeshHasEverythingFromBeforeTheBackupAndNothingLater(MeshCluster cluster)
      throws IOException {
    Mesh old = cluster.mesh(1);
    byte[] noise = new byte[100_000];
    new Random(1).nextBytes(noise);
    IntStream.range(0, NAMESPACES).forEach(i -> join(old.memory("n" + i).put("key", noise)));
    join(old.tasks().enqueue(Task.of("later").id("waiting").payload("kept")));
    JsonNode first = backUp(cluster);
    join(old.decisions().propose(Proposal.of("only in the log").id("decision")));
    Path interrupted = Files.createDirectory(folder.resolve("backups/.unfinished-1"));
    backUpMostlyByLinks(cluster);
    assertFalse(Files.exists(interrupted));
    long oldLockToken = lockToken(old);
    long oldTaskToken = taskToken(old);
    join(old.memory("n0").put("late", noise));
    IntStream.range(0, 4).forEach(cluster::kill);
    FileTrees.delete(Path.of(first.path("backup").asText()));

    restore(0, "a");
    assertHas("already has a peer's data", restore(1, "a"));
    int seed = Ports.free();
    try (MeshNode founder = start("a", seed, seed);
        MeshNode joiner = start("b", Ports.free(), seed)) {
      Mesh mesh = join(joiner.mesh().orElseThrow().ready());
      await()
          .atMost(TestPeer.TIMEOUT)
          .until(() ->
              Peer.get(mesh.system()).state().directory().groups().values().stream()
                  .allMatch(it -> it.members().isVoter(mesh.self())));
      founder.mesh().orElseThrow().leave();
      join(founder.ended());
      await()
          .atMost(TestPeer.TIMEOUT)
          .untilAsserted(() -> Programs.mesh(0, "status", "--mesh", joiner.url()));
      IntStream.range(0, NAMESPACES)
          .forEach(i ->
              assertEquals(
                  Bytes.wrap(noise), join(mesh.memory("n" + i).get("key")).orElseThrow().value()));
      assertEquals(Optional.empty(), join(mesh.memory("n0").get("late")));
      assertTrue(lockToken(mesh) > oldLockToken, "tokens of locks still grow");
      assertTrue(taskToken(mesh) > oldTaskToken, "tokens of tasks still grow");
      assertEquals("only in the log", join(mesh.decisions().get("decision")).motion().body());
      mesh.tasks().handle("later", task -> CompletableFuture.completedStage(task.payload()));
      assertEquals(
          Optional.of(Bytes.utf8("kept")),
          join(mesh.tasks().await("waiting", TestPeer.TIMEOUT)).result());
    }
    refusesADamagedBackup();
  }

  private static long lockToken(Mesh mesh) {
    return join(mesh.lock("report").acquire(TestPeer.TIMEOUT)).token();
  }

  private static long taskToken(Mesh mesh) {
    join(mesh.tasks().submit(Task.of("echo").id("fenced")));
    return join(mesh.tasks().get("fenced")).token();
  }

  private void refusesADamagedBackup() throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("backups"))) {
      Files.writeString(
          files.filter(it -> it.toString().endsWith(".sst")).findAny().orElseThrow(),
          "damage",
          StandardOpenOption.WRITE);
    }
    assertHas("is missing or damaged", restore(1, "c"));
    assertFalse(Files.exists(folder.resolve("c").resolve(Store.FILES)));
  }

  /** Repeats the backup, because a compaction or a moved replica leaves little to reuse. */
  private void backUpMostlyByLinks(MeshCluster cluster) {
    await()
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> backUp(cluster),
            it -> it.path("copiedBytes").asLong() < it.path("reusedBytes").asLong());
  }

  private JsonNode backUp(MeshCluster cluster) throws IOException {
    // A backup is refused while a replica is on its way to another peer.
    String printed =
        await()
            .atMost(TestPeer.TIMEOUT)
            .ignoreException(AssertionFailedError.class)
            .until(
                () ->
                    Programs.mesh(
                        0, "backup", folder.resolve("backups"), "--json", "--mesh", cluster.urls()),
                any -> true);
    return new ObjectMapper().readTree(printed);
  }

  private String restore(int exitCode, String name) {
    return Programs.mesh(
        exitCode,
        "restore",
        folder.resolve("backups"),
        "--name",
        name,
        "--data",
        folder.resolve(name));
  }

  private MeshNode start(String name, int port, int seed) {
    Map<String, Object> settings =
        Map.of(
            "mesh.data-dir",
            folder.resolve(name).toString(),
            "mesh.http.port",
            0,
            "mesh.expect",
            0,
            "mesh.seeds",
            List.of("127.0.0.1:" + seed),
            "pekko.remote.artery.canonical.port",
            port);
    return MeshNode.start(MeshNode.configuration(ConfigFactory.parseMap(settings)));
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
