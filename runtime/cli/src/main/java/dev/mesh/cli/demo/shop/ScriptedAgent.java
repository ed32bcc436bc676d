package dev.mesh.cli.demo.shop;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.task.Task;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Calls the tools of the Model Context Protocol as an AI agent would: it votes, claims a task,
 * reserves the task's file, reports its progress, and completes the task. It follows a script, asks
 * no model, and touches no file. Runs until its thread is interrupted.
 */
record ScriptedAgent(MeshClient client, Duration beat) implements Runnable {
  static final String NAME = "scripted-agent";

  private static final System.Logger LOG = System.getLogger(ScriptedAgent.class.getName());
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String QUERY = "agent=" + NAME + "&lease=1m";
  private static final String KIND = "edit";
  private static final List<String> STAGES = List.of("reading", "writing", "checking");
  private static final int BEATS_PER_STAGE = 6;
  private static final long PAUSE_AFTER_FAILURE_MILLIS = 2_000;

  /** Returns a task that asks the agent to edit a file. */
  static Task edit(String file) {
    return Task.of(KIND).payload(file);
  }

  @Override
  public void run() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        try {
          takeTurn();
        } catch (ClientException | Refusal e) { // for example, a user has cancelled the task
          LOG.log(System.Logger.Level.DEBUG, "The agent starts over", e);
          Thread.sleep(PAUSE_AFTER_FAILURE_MILLIS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void takeTurn() throws InterruptedException, Refusal {
    for (JsonNode proposal : call("pending_votes", Map.of()).path("proposals")) {
      call("daa_consensus", Map.of("proposal_id", proposal.path("proposal_id"), "vote", "yes"));
    }
    JsonNode claim = call("task_claim", Map.of("kinds", List.of(KIND), "wait", "2s"));
    if (claim.path("claimed").asBoolean()) {
      try {
        work(claim.path("task"));
      } finally {
        call("reserve_paths", Map.of("release", true));
      }
    }
  }

  private void work(JsonNode task) throws InterruptedException, Refusal {
    JsonNode id = task.path("id");
    JsonNode token = task.path("token");
    String file = task.path("payload").asText();
    if (!call("reserve_paths", Map.of("paths", List.of(file))).path("granted").asBoolean()) {
      call("task_complete", Map.of("id", id, "token", token, "error", "another agent has " + file));
      return;
    }
    for (String stage : STAGES) {
      call("task_progress", Map.of("id", id, "token", token, "progress", stage + " " + file));
      Thread.sleep(beat.toMillis() * BEATS_PER_STAGE);
    }
    call("task_complete", Map.of("id", id, "token", token, "result", "edited " + file));
  }

  /** Calls a tool, and returns its structured answer. */
  private JsonNode call(String tool, Map<String, Object> arguments) throws Refusal {
    Map<String, Object> params = Map.of("name", tool, "arguments", arguments);
    Map<String, Object> request =
        Map.of("jsonrpc", "2.0", "id", 1, "method", "tools/call", "params", params);
    try {
      JsonNode answer =
          JSON.readTree(client.callMcp(QUERY, Map.of(), JSON.writeValueAsString(request)));
      if (answer.has("error") || answer.at("/result/isError").asBoolean()) {
        throw new Refusal(tool + " has failed: " + answer);
      }
      return answer.at("/result/structuredContent");
    } catch (JsonProcessingException e) {
      throw new Refusal("the answer of %s is not JSON: %s".formatted(tool, e.getMessage()));
    }
  }

  /** A tool has not done what the agent asked for. */
  private static final class Refusal extends Exception {
    Refusal(String message) {
      super(message);
    }
  }
}
