package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static dev.mesh.testing.Patience.scaledSecondsText;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.Task;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The tools that submit, list, claim and end tasks. {@link McpTest} runs these tests. */
abstract class TaskToolCases extends McpFixture {
  @Test
  void aTaskIsReadyOnceItsDependenciesHaveCompleted() {
    ann.call("task_submit", "id: design, kind: house, payload: draw it");
    ann.call("task_submit", "id: build, kind: house, after: [design]");
    ann.call("task_submit", "id: permit, kind: house, priority: 9");
    assertEquals(
        List.of("permit", "design"),
        bob.call("task_ready", "kinds: [house]").findValuesAsText("id"));
    assertHas("waits for task 'design'", bob.call("task_claim", "id: build"));

    JsonNode task = bob.call("task_claim", "id: design").path("task");
    assertEquals("draw it", task.path("payload").asText());
    assertHas("'bob' has the task", ann.call("task_claim", "id: design"));
    assertEquals(
        List.of("design"), bob.call("task_ready", "").path("yours").findValuesAsText("id"));
    bob.call("task_complete", "id: design, result: drawn, token: " + task.path("token"));

    assertEquals("drawn", ann.call("task_status", "id: design").path("result").asText());
    assertEquals(
        List.of("permit", "build"),
        bob.call("task_ready", "kinds: [house]").findValuesAsText("id"));
  }

  @Test
  void aTaskJoinsTheNearestValidTraceOfItsCall() {
    String own = "00-" + "a".repeat(32) + "-" + "1".repeat(16) + "-01";
    String meta = own.replace('a', 'b');
    String header = own.replace('a', 'c');
    assertEquals(own + " ", traceAfter("traceparent: \"" + own + '"', meta, header));
    assertEquals(meta + " in=meta", traceAfter("", meta, header));
    assertEquals(header + " in=header", traceAfter("", "broken", header));
    assertEquals(" ", traceAfter("", "broken", "broken"));

    ObjectNode modern = json("name: task_submit, arguments.kind: traced");
    modern.putObject("_meta").put("traceparent", meta);
    ann.request("tools/call", modern);
    assertEquals(meta + " ", claimTrace());
  }

  private String traceAfter(String arguments, String meta, String header) {
    ObjectNode params =
        json("name: task_submit, arguments { kind: traced, %s }".formatted(arguments));
    params.putObject("_meta").put("traceparent", meta).put("tracestate", "in=meta");
    client.callMcp(
        "swarm=" + swarm,
        Map.of("traceparent", header, "tracestate", "in=header"),
        json("jsonrpc: \"2.0\", id: 1, method: tools/call").set("params", params).toString());
    return claimTrace();
  }

  private String claimTrace() {
    JsonNode task = bob.call("task_claim", "kinds: [traced], wait: 30s").required("task");
    bob.call(
        "task_complete",
        "id: %s, result: done, token: %s".formatted(task.path("id"), task.path("token")));
    return task.path("traceparent").asText() + " " + task.path("tracestate").asText();
  }

  @Test
  void readsLargeValuesInPartsAndKeepsTags() {
    String text = "a€".repeat(30_000) + "€".repeat(60_000);
    ann.call("task_submit", "id: book, kind: read, tags { shelf: top }, payload: " + text);

    assertHas("(a value of 300000 bytes)", bob.call("task_ready", "kinds: [read]"));
    JsonNode task = bob.call("task_claim", "id: book").path("task");
    assertEquals("top", task.at("/tags/shelf").asText());
    assertFalse(task.has("payload"));
    assertEquals(text, readParts(task.path("payloadLarge")));
    bob.call(
        "task_complete", "id: book, result: b%s, token: %s".formatted(text, task.path("token")));

    JsonNode result = ann.call("task_status", "id: book").path("resultLarge");
    assertEquals("b" + text, readParts(result));
    assertTrue(
        ann.refusal("task_status", "id: book, offset: 300001, value: " + result.path("value"))
            .contains("0 to 300000"));
  }

  private String readParts(JsonNode large) {
    StringBuilder text = new StringBuilder();
    for (int offset = 0; offset >= 0; ) {
      JsonNode part =
          bob.call(
              "task_status",
              "id: book, value: %s, offset: %s".formatted(large.path("value"), offset));
      text.append(part.path("part").asText());
      offset = part.path("nextOffset").asInt(-1);
    }
    return text.toString();
  }

  @Test
  void aCancelledClaimTakesNoTask() {
    CompletableFuture<JsonNode> claim =
        CompletableFuture.supplyAsync(
            () -> ann.call("task_claim", "kinds: [rare], wait: 45s"),
            work -> new Thread(work).start());
    String cancel = "{'jsonrpc':'2.0','method':'notifications/cancelled','params':{'requestId':1}}";
    await()
        .atMost(Duration.ofSeconds(40))
        .until(() -> {
          ann.client().callMcp(ann.query(), Map.of(), cancel.replace('\'', '"'));
          return claim.isDone();
        });

    assertFalse(claim.join().path("claimed").asBoolean());
    bob.call("task_submit", "id: rare-1, kind: rare");
    awaitClaim(bob, "rare-1");
  }

  @Test
  void anAgentGetsTheResultsOfPredecessorsAndCanFailForGood() {
    ann.call("task_submit", "id: survey, kind: echo, payload: swamp");
    ann.call(
        "task_submit",
        "id: dig, kind: dig, after: [survey], retries: 3, timeout: 1h, backoff {first: 1s, longest:"
            + " 1m}");

    JsonNode task = bob.call("task_claim", "kinds: [dig], wait: 30s").path("task");
    assertEquals("swamp", task.at("/predecessors/0/result").asText());
    String failure = "id: dig, error: too wet, permanent: true, token: " + task.path("token");
    assertEquals("failed", bob.call("task_complete", failure).path("status").asText());
  }

  @Test
  void listsTheTasksThatClaimsTakeInTheirOrder() {
    ann.call("task_submit", "id: z-older, kind: paint");
    ann.call("task_submit", "id: a-newer, kind: paint");
    ann.call("task_submit", "id: high-wall, kind: paint, capabilities: [ladder], priority: 9");

    assertEquals(
        List.of("z-older", "a-newer"),
        bob.call("task_ready", "kinds: [paint]").findValuesAsText("id"));
    String withLadder = "kinds: [paint], capabilities: [ladder]";
    List<String> listed = bob.call("task_ready", withLadder).findValuesAsText("id");
    assertEquals(List.of("high-wall", "z-older", "a-newer"), listed);
    listed.forEach(
        id -> assertEquals(id, bob.call("task_claim", withLadder).at("/task/id").asText()));
  }

  @Test
  void aBacklogOfAnotherKindHidesNoTask() {
    IntStream.range(0, 51)
        .mapToObj(i ->
            node.mesh()
                .tasks()
                .enqueue(Task.of("mail").id("mail-" + i).priority(50))
                .toCompletableFuture())
        .toList()
        .forEach(CompletableFuture::join);
    ann.call("task_submit", "id: hidden");

    JsonNode own = bob.call("task_ready", "");
    assertTrue(own.findValuesAsText("id").contains("hidden"), own::toString);
    assertEquals(Set.of("agent"), Set.copyOf(own.findValuesAsText("kind")));
    assertHas("mail", bob.call("task_ready", "kinds: [unused]").path("note"));
    JsonNode backlog = bob.call("task_ready", "kinds: [mail]");
    assertEquals(50, backlog.path("ready").size());
    assertTrue(backlog.path("more").asBoolean());
    ann.call("task_cancel", "id: mail-0");
    assertFalse(bob.call("task_ready", "kinds: [mail]").get("more").asBoolean());
  }

  @Test
  void anAgentReportsProgressUntilItsTaskIsCancelled() {
    ann.call("task_submit", "id: long");
    String report =
        "id: long, progress: half done, token: "
            + bob.call("task_claim", "id: long").at("/task/token");
    bob.call("task_progress", report);
    assertEquals("half done", ann.call("task_status", "id: long").path("progress").asText());

    assertEquals("cancelled", ann.call("task_cancel", "id: long").path("status").asText());
    assertHas("the task is cancelled", bob.refusal("task_progress", report));
  }

  @Test
  void aSilentAgentLosesItsTask() {
    TestAgent silent = agent("silent&lease=" + scaledSecondsText(2));
    ann.call("task_submit", "id: dropped");
    JsonNode claim =
        await()
            .until(
                () ->
                    silent.result("task_claim", json("id: dropped")).at("/structuredContent/task"),
                JsonNode::isObject);

    awaitClaim(bob, "dropped");
    assertHas(
        "drop your work",
        silent.refusal(
            "task_complete", "id: dropped, result: late, token: " + claim.path("token")));
  }

  @Test
  void aClientWithTheTasksExtensionPollsAHandle() {
    TestAgent polling = new TestAgent(client, "", true);
    JsonNode handle = polling.result("task_submit", json("id: slow, wait: 1ms"));
    assertEquals(
        List.of("task", "slow", "working"),
        Stream.of("resultType", "taskId", "status").map(it -> handle.path(it).asText()).toList());

    bob.call(
        "task_complete",
        "id: slow, result: done, token: " + bob.call("task_claim", "id: slow").at("/task/token"));
    assertEquals(
        "done",
        polling
            .request("tasks/get", json("taskId: slow"))
            .at("/result/result/structuredContent/result")
            .asText());

    polling.call("task_submit", "id: unwanted");
    polling.request("tasks/cancel", json("taskId: unwanted"));
    assertEquals(
        "cancelled",
        polling.request("tasks/get", json("taskId: unwanted")).at("/result/status").asText());
    assertEquals(
        -32602, polling.request("tasks/get", json("taskId: unknown")).at("/error/code").asInt());
    assertEquals(-32021, bob.request("tasks/get", json("taskId: slow")).at("/error/code").asInt());
  }
}
