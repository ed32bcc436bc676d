package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Ports;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.task.Task;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lets a rule throw at three peers of the {@link FaultyBuild}, and takes the task out. */
@Tag("long")
class DiscardTest {
  private static final List<String> MEMBERS = List.of("a", "b", "c");

  @TempDir Path folder;

  private final Map<String, Integer> ports = new HashMap<>();
  private final Map<String, TestNode> peers = new HashMap<>();

  @AfterEach
  void stop() {
    peers.values().parallelStream().forEach(peer -> peer.node().abort());
  }

  @Test
  @Timeout(600)
  void namesTheTaskAndGoesOnWithoutIt() {
    MEMBERS.forEach(name -> ports.put(name, Ports.free()));
    MEMBERS.forEach(this::start);
    MEMBERS.forEach(name -> peers.get(name).mesh());
    until(() ->
        FeatureGate.get(peers.get("a").mesh().system()).level() >= Behaviour.DISCARDS.level());
    peers
        .get("a")
        .mesh()
        .tasks()
        .enqueue(Task.of("later", 1).id("waiting"))
        .toCompletableFuture()
        .join();
    assertHas("mesh cancel", peers.get("a").run(1, "discard waiting"));
    assertEquals(peers.get("a").run(1, "task nope"), peers.get("a").run(1, "discard nope"));

    poison("a", "first");
    MEMBERS.forEach(name -> assertBlamesTheProgram(name, "first"));
    peers.remove("c").node().abort();
    assertHas("is discarded", peers.get("b").run(0, "discard first"));
    assertGoesOnWithout("a", "first");
    start("c"); // it hears of the discard only now
    awaitHealthy();

    poison("b", "second");
    assertBlamesTheProgram("a", "second");
    restartAll();
    MEMBERS.forEach(name -> assertBlamesTheProgram(name, "second"));
    assertDoctorNames("second");
    peers.get("c").run(0, "discard second");
    assertGoesOnWithout("c", "second");
    awaitHealthy();

    restartAll();
    awaitHealthy();
    assertGoesOnWithout("b", "first");
    assertBackupRestores();
  }

  private void poison(String name, String id) {
    peers
        .get(name)
        .mesh()
        .tasks()
        .handle(
            id,
            Integer.class,
            input -> CompletableFuture.completedStage("poison(%s)".formatted(id)));
    submit(name, id, id);
    until(() -> MEMBERS.stream().anyMatch(it -> hasStoppedAt(it, id)));
  }

  private boolean hasStoppedAt(String name, String task) {
    return get(name, "/v1/health").path("detail").asText().contains("task '%s'".formatted(task));
  }

  /** Submits a task, and does not wait for the answer, which a fault may overtake. */
  private void submit(String name, String id, String kind) {
    peers.get(name).mesh().tasks().enqueue(Task.of(kind, 1).id(id));
  }

  private void assertBlamesTheProgram(String name, String task) {
    String status =
        statusAt(name, 1, it -> it.contains("task '%s'".formatted(task)) && isAlerted(name));
    assertHas("the program is at fault, and the data is sound", status);
    assertHas("mesh discard --mesh %s %s".formatted(peers.get(name).node().url(), task), status);
    assertFalse(status.matches("(?s).*(damaged|empty data|mesh forget).*"), status);
  }

  private boolean isAlerted(String name) {
    return get(name, "/v1/status").at("/alerts/0/type").asText().equals("stalled-ledger");
  }

  private void assertDoctorNames(String task) {
    String stopped =
        MEMBERS.stream().filter(it -> hasStoppedAt(it, task)).findFirst().orElseThrow();
    assertHas(
        "mesh discard " + task, TestNode.command(1, "doctor", "--data=" + folder.resolve(stopped)));
  }

  private void assertGoesOnWithout(String name, String task) {
    TestNode peer = peers.get(name);
    peer.mesh();
    until(() -> get(name, "/v1/tasks/" + task).path("status").asText().equals("failed"));
    assertHas("discarded", get(name, "/v1/tasks/" + task).path("error"));
    assertEquals("queued", get(name, "/v1/tasks/waiting").path("status").asText());
    peer.run(0, "submit --kind=echo --wait=60s");
  }

  private void assertBackupRestores() {
    String backups = folder.resolve("backups").toString();
    peers.get("a").run(0, "backup", backups);
    stop();
    peers.clear();
    TestNode.command(
        0, "restore", backups, "--data=" + folder.resolve("restored"), "--name=restored");
    peers.put(
        "restored",
        TestNode.start(
            folder.resolve("restored"), "mesh.replication.groups = 1\n" + FaultyBuild.SETTINGS));
    assertGoesOnWithout("restored", "second");
  }

  private void awaitHealthy() {
    MEMBERS.forEach(name -> statusAt(name, 0, it -> it.contains("healthy")));
    MEMBERS.forEach(name -> assertFalse(get(name, "/v1/health").has("detail")));
  }

  private String statusAt(String name, int exitCode, Predicate<String> isWanted) {
    return await()
        .ignoreExceptionsMatching(
            failure -> failure instanceof AssertionError || failure instanceof ClientException)
        .until(() -> peers.get(name).run(exitCode, "status"), isWanted);
  }

  private JsonNode get(String name, String path) {
    return peers.get(name).client(Credentials.NONE).get(path);
  }

  private void restartAll() {
    stop();
    MEMBERS.forEach(this::start);
  }

  private void start(String name) {
    String settings =
        """
        mesh { peer-name = %s, expect = 3, seeds = ["127.0.0.1:%d"], replication.groups = 1 }
        pekko.remote.artery.canonical.port = %d
        %s
        """
            .formatted(name, ports.get("a"), ports.get(name), FaultyBuild.SETTINGS);
    peers.put(name, TestNode.start(folder.resolve(name), settings));
  }

  private static void until(Callable<Boolean> condition) {
    await().until(condition);
  }
}
