package dev.mesh.multijvm.locks;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Several processes compete for one lock and write to one {@link FencedFile}, while peers are
 * killed, frozen and cut off.
 */
@Tag("lane2")
class LocksIT {
  private static final int CLIENTS = 8;

  @TempDir Path folder;
  private FencedFile file;
  private final List<ProcessHandle> clients = new ArrayList<>();

  @BeforeEach
  void createFile() throws IOException {
    file = new FencedFile(Files.createFile(folder.resolve("writes")));
  }

  @AfterEach
  void killClients() {
    for (ProcessHandle client : clients) {
      List<ProcessHandle> children = client.descendants().toList();
      client.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
      client.onExit().join();
    }
  }

  /** Restarts no peer, because the load can starve a new JVM on a busy machine. */
  @MeshTest
  void onlyTheHolderOfTheLockWrites(MeshCluster mesh) throws IOException {
    startClients(mesh, 3);
    int writes = 15;
    stallAHolder(writes);
    freezeAndCutOff(mesh, writes);
    mesh.awaitHealthy();
    mesh.kill(0);
    awaitMore("accepted", writes);
    assertOnlyStaleTokensWereRefused();
  }

  @MeshTest
  @Tag("long")
  void onlyTheHolderAmongManyClientsWrites(MeshCluster mesh) throws IOException {
    startClients(mesh, CLIENTS);
    disturb(mesh, 60);
  }

  private void startClients(MeshCluster mesh, int count) {
    for (int i = 0; i < count; i++) {
      List<String> arguments = List.of(mesh.urls(), file.path().toString(), Integer.toString(i));
      ChildJvm client =
          PeerProcess.startApplication(
              "LocksIT", "client-" + i, LockClient.class.getName(), arguments);
      clients.add(ProcessHandle.of(client.pid()).orElseThrow());
    }
  }

  @MeshTest
  @Tag("long")
  void onlyTheScriptThatHoldsTheLockWrites(MeshCluster mesh) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "sh", Path.of("src/test/resources/lock-client.sh").toAbsolutePath().toString()));
    command.addAll(PeerProcess.meshCommand());
    ProcessBuilder script =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
    script.redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("scripts.log").toFile()));
    script.environment().put("MESH_URL", mesh.urls());
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(script.start().toHandle());
    }
    disturb(mesh, 15);
  }

  /** Causes each fault in turn, and demands this many writes during each. */
  private void disturb(MeshCluster mesh, int writes) throws IOException {
    stallAHolder(writes);
    mesh.kill(0);
    awaitMore("accepted", writes);
    mesh.restart(0);
    mesh.awaitHealthy();
    freezeAndCutOff(mesh, writes);
    assertOnlyStaleTokensWereRefused();
  }

  private void stallAHolder(int writes) throws IOException {
    awaitMore("accepted", writes);
    Files.createFile(folder.resolve("stall"));
    awaitMore("refused lost", 1);
  }

  private void freezeAndCutOff(MeshCluster mesh, int writes) throws IOException {
    mesh.freeze(1);
    awaitMore("accepted", writes);
    mesh.resume(1);
    mesh.awaitHealthy();

    mesh.isolate(2);
    awaitMore("accepted", writes);
    mesh.heal();
    awaitMore("accepted", writes);
  }

  private void assertOnlyStaleTokensWereRefused() throws IOException {
    assertEquals(List.of(), file.linesWith("refused held"), "only stale tokens may be refused");
  }

  private void awaitMore(String words, int count) throws IOException {
    int wanted = file.linesWith(words).size() + count;
    await("%d lines with '%s'".formatted(wanted, words))
        .atMost(TestPeer.TIMEOUT)
        .until(() -> file.linesWith(words).size() >= wanted);
  }
}
