package dev.mesh.cli.demo;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import dev.mesh.cli.bench.FakeLauncher;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.protocols.placement.HashPlacement;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Plays each scene of the demo on real peers. */
@Isolated("its peers have a fixed time to start, and it sets mesh.launcher")
class ScenesTest {
  @TempDir Path folder;

  private final StringWriter story = new StringWriter();

  @AfterEach
  void forgetLauncher() {
    FakeLauncher.forget();
  }

  @Test
  @Tag("lane2")
  void ordersOutlastAKillADeclinedCardAndABadDeploy() throws IOException {
    JsonNode facts = play("--orders");
    assertEquals(29, facts.path("completed").asInt());
    assertEquals(58, facts.path("teapots").asInt());
    assertEquals(58 * 24, facts.path("euros").asInt());
    assertTrue(facts.path("repeatedCharges").asInt() > 0, facts::toString);
    assertTold("kill -9 " + facts.path("killed").asText());
    assertTold("29 tasks of kind 'order' wait for a fix");
  }

  @Test
  @Tag("lane2")
  void anIdlePeerStealsTheTasksThatWaitAtABusyOne() throws IOException {
    JsonNode steals = play("--steal").path("steals");
    assertEquals(Set.of("demo-1"), Set.copyOf(steals.findValuesAsText("from")));
    assertEquals(Set.of("demo-2"), Set.copyOf(steals.findValuesAsText("to")));
    assertEquals(
        Set.of("the peer's slots were busy"), Set.copyOf(steals.findValuesAsText("reason")));
    assertTold("each task started exactly once");
  }

  @Test
  @Tag("long")
  void threePeersOutvoteALyingPrimary() throws IOException {
    JsonNode facts = play("--lie");
    assertTrue(facts.path("falseReplies").asInt() > 0, facts::toString);
    assertNotEquals(facts.path("liar"), facts.path("newPrimary"));
    assertTold("two different votes of kind PRE_PREPARE");
  }

  @Test
  @Tag("long")
  void aPeerKeepsItsEvidenceThroughARestart() throws IOException {
    FakeLauncher.use(folder, FakeLauncher.REAL_PEER);
    LieScene scene = new LieScene();
    try (LocalMesh mesh = scene.prepare(Files.createDirectory(folder.resolve("peers")))) {
      mesh.startAll(Story.PATIENCE);
      String liar = scene.play(mesh, new Story(story::write)).liar();
      int witness = liar.equals(mesh.name(2)) ? 3 : 2;
      mesh.kill(witness);
      mesh.start(witness);
      MeshClient peer = Story.clientOf(mesh.urls().get(witness));
      await()
          .atMost(Story.PATIENCE)
          .ignoreException(ClientException.class) // the peer is starting
          .until(() -> LieScene.awaitEvidence(peer, liar).size() == 2);
    }
  }

  @Test
  @Tag("long")
  void theShardsOfAStoppedPeerMoveWithTheirTasks() throws IOException {
    JsonNode moves = play("--move").path("moves");
    assertTrue(moves.findValuesAsText("from").contains("demo-3"), moves::toString);
    assertEquals(Set.of("demo-1", "demo-2"), Set.copyOf(moves.findValuesAsText("to")));
    for (JsonNode move : moves) {
      for (String task : List.of("taskBefore", "taskAfter")) {
        assertEquals(move.path("shard").asInt(), HashPlacement.shardOf(move.path(task).asText()));
      }
    }
  }

  private JsonNode play(String scene) throws IOException {
    FakeLauncher.use(folder, FakeLauncher.REAL_PEER);
    List<ProcessHandle> before = ProcessHandle.current().children().toList();
    StringWriter out = new StringWriter();
    int code =
        Main.execute(
            new PrintWriter(out, true), new PrintWriter(story, true), "demo", scene, "--json");
    assertEquals(0, code, story::toString);
    assertEquals(
        List.of(), ProcessHandle.current().children().filter(it -> !before.contains(it)).toList());
    return Console.MAPPER.readTree(out.toString());
  }

  private void assertTold(String text) {
    assertTrue(story.toString().contains(text), story::toString);
  }
}
