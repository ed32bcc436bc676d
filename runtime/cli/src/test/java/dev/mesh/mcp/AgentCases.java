package dev.mesh.mcp;

import static dev.mesh.testing.Patience.scaledSecondsText;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.peer.Peer;
import dev.mesh.task.calls.MeshTasks;
import java.io.IOException;
import java.io.InputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the mesh tells about agents that die, restart or are drained. */
abstract class AgentCases extends McpFixture {
  private JsonNode check(String agent) {
    return bob.call("daa_fault_tolerance", "agentId: " + agent);
  }

  private String statusOf(String agent) {
    return check(agent).path("status").asText();
  }

  @Test
  void onlyAnAgentWhoseHeartbeatsStopIsGoneAndHeartbeatsRenewNoLease()
      throws IOException, InterruptedException {
    InputStream before = System.in;
    Thread command = new Thread(() -> node.run(0, "mcp --agent=thinker --swarm=" + swarm));
    try (PipedOutputStream input = new PipedOutputStream()) {
      System.setIn(new PipedInputStream(input));
      input.write(CALL.getBytes(UTF_8));
      command.start();
      await().until(() -> members().contains("thinker"));
      sendAsCommand("plain", CALL);
      join(agent("plain"));
      sendAsCommand("brief&lease=" + scaledSecondsText(2), CALL);
      String task = submit();
      awaitClaim(ann, task);
      sendAsCommand("ann", CALL);

      await()
          .until(() -> {
            sendAsCommand("brief", AgentHeartbeat.MESSAGE);
            return statusOf("ann").equals("gone") && !members().contains("brief");
          });
      assertEquals(task, check("ann").at("/tasks/0").asText());
      assertTrue(check("plain").has("lastSeen"));
      assertEquals("up", statusOf("plain"));
      // A stall may end its pulse, too, and then only a heartbeat brings it back.
      await().until(() -> statusOf("thinker"), "up"::equals);

      sendAsCommand("ann", AgentHeartbeat.MESSAGE);
      assertEquals("up", statusOf("ann"));
    } finally {
      command.join();
      System.setIn(before);
    }
  }

  @Test
  void aClaimNamesTheOtherTasksThatTheAgentHolds() {
    String first = submit();
    assertFalse(claim(ann).has("yours"));
    await().until(() -> claim(ann).at("/yours/0/id").asText().equals(first));
    assertFalse(claim(bob).has("yours"));
  }

  @Test
  void anAgentThatPicksItsTasksRestsAndIsOfferedOnlyProbes() {
    awaitClaim(bob, submit());
    String ready = "kinds: [%s]".formatted(kind);
    await()
        .until(() -> {
          String id = submit();
          awaitClaim(ann, id);
          JsonNode task = ann.call("task_claim", "id: " + id).path("task");
          ann.call(
              "task_complete",
              "id: %s, token: %s, error: no compiler".formatted(task.get("id"), task.get("token")));
          return ann.call("task_ready", ready).path("note").asText().contains("rests you");
        });
    IntStream.range(0, 20).forEach(it -> submit());
    assertEquals(20, bob.call("task_ready", ready).path("ready").size());
    assertTrue(ann.call("task_ready", ready).path("ready").size() < 20);
  }

  @Test
  void aDrainedAgentLearnsWhyItGetsNothing() {
    MeshTasks tasks = (MeshTasks) Peer.get(node.mesh().system()).lifecycle().tasks().orElseThrow();
    tasks.workers().setDrained("dora", true).toCompletableFuture().join();
    submit();
    await().until(() -> claim(agent("dora")).path("why").asText().contains("drained you"));
  }
}
