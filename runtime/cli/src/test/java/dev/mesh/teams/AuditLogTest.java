package dev.mesh.teams;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.teams.SecurePeer.Line;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The audit log beyond the rows of {@link ScopeTableTest}, and the callers that tasks show. */
@Isolated("the audit loggers are global")
class AuditLogTest {
  @TempDir private static Path folder;
  private static SecurePeer peer;
  private static User ada;
  private static User bob;

  @BeforeAll
  static void start() {
    peer = new SecurePeer(folder, "");
    ada = peer.token("lovelace", "role: admin");
    bob = peer.token("bob", "team: shop");
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  @BeforeEach
  void dropEarlierLines() {
    peer.takeLines();
  }

  private static Line assertLine(String action, String outcome) {
    List<Line> lines = peer.takeLines();
    assertEquals(
        List.of(action + " " + outcome),
        lines.stream().map(it -> it.field("action") + " " + it.field("outcome")).toList());
    return lines.get(0);
  }

  @Test
  void eachChangeOfAnOperatorHasOneLine() {
    for (String row :
        List.of(
            "POST /v1/kinds/{kind}/pause ",
            "POST /v1/kinds/{kind}/resume ",
            "PUT /v1/limits/{key} max: 3",
            "DELETE /v1/limits/{key} ",
            "PUT /v1/kinds/{kind}/retention retention: 1h",
            "DELETE /v1/kinds/{kind}/retention ",
            "POST /v1/upgrade/hold ",
            "DELETE /v1/upgrade/hold ",
            "POST /v1/decisions body: hidden, voters: [a]",
            "POST /v1/tokens name: a",
            "DELETE /v1/tokens/{name} ")) {
      String[] it = row.split(" ", 3);
      String body = it[2].isEmpty() ? "" : User.json(it[2]).toString();
      JsonNode answer = ada.send(it[0], it[1].replaceAll("\\{\\w+}", "a"), body).ok();
      Line line = assertLine(it[0] + " " + it[1], "ok");
      assertEquals("lovelace", line.field("token"));
      assertFalse(line.text().contains(answer.path("token").asText("hidden")), line::text);
    }
  }

  @Test
  void aDrainNamesItsWorker() {
    ada.send("POST", "/v1/work", User.json("worker: lovelace, kinds: [idle]").toString()).ok();
    peer.takeLines();
    for (String method : List.of("POST", "DELETE")) {
      ada.send(method, "/v1/workers/lovelace/drain", "").ok();
      Line line = assertLine(method + " /v1/workers/{id}/drain", "ok");
      assertTrue(line.text().contains("[\"lovelace\"]"), line::text);
    }
  }

  @Test
  void eachChangeByAnExtraToolHasOneLine() {
    for (String row :
        List.of(
            "swarm_init swarmId: s",
            "daa_communication to: a, message: hidden",
            "daa_consensus agents: [a], proposal: hidden",
            "memory_usage action: store, key: k, value: hidden",
            "memory_usage action: delete, key: k",
            "neural_patterns action: learn, operation: o, outcome: hidden",
            "topology_optimize ",
            "swarm_end swarmId: s")) {
      String[] it = row.split(" ", 2);
      ada.tool(it[0], it[1]).ok();
      assertFalse(assertLine("tool " + it[0], "ok").text().contains("hidden"), row);
    }
    ada.tool("memory_usage", "action: list").ok();
    assertEquals(List.of(), peer.takeLines());
  }

  @Test
  void aTerminationHasOneLineAndLeavesItsCallerOnTheTask() {
    String id = open("terminated");
    peer.takeLines();
    ada.tool("task_terminate", "preview: true, id: " + id).ok();
    ada.tool("task_terminate", "id: " + id).ok();
    assertLine("tool task_terminate", "ok");
    assertShowsAda("shop.terminated");
  }

  @Test
  void eachRefusalOfAnUnknownCallerHasOneLineWithoutItsSecret() {
    for (User user : List.of(peer.stranger, peer.stranger.withToken("", "mesh_hidden"))) {
      assertEquals(401, user.delete("/v1/sessions/hidden").status());
      Line line = assertLine("DELETE /v1/sessions/{id}", "unauthorized");
      assertFalse(line.text().contains("hidden") || line.json().has("token"), line::text);
      assertEquals(401, user.get("/v1/tasks").status());
      assertLine("GET /v1/tasks", "unauthorized");
      assertEquals(401, user.get("/nothing").status());
      assertLine("an unknown route", "unauthorized");
    }
    assertEquals(403, bob.send("GET", "/v1/tasks", "", "Origin", "https://example.org").status());
    assertLine("GET /v1/tasks", "forbidden");
  }

  @Test
  void aPassIsLoggedAsItsIssuerAndWithoutItsSecret() {
    String id = bob.submit("shop.pass", "shop.idle", "");
    peer.takeLines();
    String path =
        bob.post("/v1/tasks/%s/passes".formatted(id), "signal: s").ok().path("path").asText();
    Line made = assertLine("POST /v1/tasks/{id}/passes", "ok");
    peer.stranger.send("POST", path, "1").is("ok");
    Line used = assertLine("POST /v1/passes/{pass}", "ok");

    assertEquals(
        "bob shop true", used.field("token") + " " + used.field("team") + " " + used.field("pass"));
    assertFalse((made.text() + used.text()).contains(path.substring("/v1/passes/".length())));
  }

  @Test
  void aLineNamesTheKeysOfATransactionAndTheRightsOfAToken() {
    bob.post(
            "/v1/memory/shop.config",
            "write: [{ key: discount, value: hidden }, { key: prices, delete: true }]")
        .ok();
    Line commit = assertLine("POST /v1/memory/{namespace}", "ok");
    assertEquals("[\"discount\"]", commit.json().path("put").toString());
    assertEquals("[\"prices\"]", commit.json().path("delete").toString());
    assertFalse(commit.text().contains("hidden"), commit::text);

    peer.token("contractor", "role: admin");
    assertEquals("admin", assertLine("POST /v1/tokens", "ok").field("role"));
    peer.token("mailer", "team: shop, onlyKinds: [shop.mail]");
    Line scoped = assertLine("POST /v1/tokens", "ok");
    assertEquals("work shop", scoped.field("role") + " " + scoped.field("forTeam"));
    assertEquals("[\"shop.mail\"]", scoped.json().path("onlyKinds").toString());
  }

  private static String pass(String task, String fields) {
    return bob.post("/v1/tasks/%s/passes".formatted(task), fields).ok().path("path").asText();
  }

  @Test
  void aLineTellsWhichOfTwoPassesWasUsed() {
    String id = open("refund");
    peer.takeLines();
    pass(id, "signal: s, signalId: ada, value: true");
    String refusal = pass(id, "signal: s, signalId: ada, value: false");
    List<String> made = peer.takeLines().stream().map(it -> it.field("passId")).toList();

    peer.stranger.send("POST", refusal, "").is("ok");

    Line used = assertLine("POST /v1/passes/{pass}", "ok");
    assertEquals(1, made.indexOf(used.field("passId")));
    assertEquals("ada", used.field("signalId"));
  }

  @Test
  void aChangeHasItsOnlyLineWhileItsCallerStillWaits() {
    assertLineBeforeAnswer(
        "shop.w1", () -> bob.post("/v1/tasks?wait=55s", "id: shop.w1, kind: shop.idle"));
    assertLineBeforeAnswer(
        "shop.w2", () -> bob.tool("task_submit", "id: shop.w2, kind: shop.idle, wait: 45s"));
    assertLineBeforeAnswer(
        open("w3"), () -> bob.send("POST", "/v1/tasks/shop.w3/signals/s?id=1&wait=55s", "1"));
    assertLineBeforeAnswer(
        "shop.w4",
        () ->
            bob.post(
                "/v1/tasks/shop.w4/signals/s/start?id=1&wait=55s",
                "value: 1, task { kind: shop.idle }"));
    String path = pass(open("w5"), "signal: s");
    assertLineBeforeAnswer("shop.w5", () -> peer.stranger.send("POST", path + "?wait=55s", "1"));
    String first = open("first");
    assertLineBeforeAnswer(
        "shop.w6",
        () ->
            bob.post(
                "/v1/tasks?wait=55s",
                "id: shop.w6, kind: shop.idle, after: [%s]".formatted(first)));
  }

  private static void assertLineBeforeAnswer(String task, Runnable request) {
    peer.takeLines();
    CompletableFuture<Void> answer =
        CompletableFuture.runAsync(request, it -> new Thread(it).start());
    List<Line> lines =
        await().atMost(scaledSeconds(30)).until(peer::takeLines, it -> !it.isEmpty());
    assertEquals(
        List.of(task + " ok"),
        lines.stream()
            .map(it -> it.json().at("/ids/0").asText() + " " + it.field("outcome"))
            .toList());
    assertFalse(answer.isDone());

    bob.delete("/v1/tasks/" + task).ok();
    answer.join();
    assertLine("DELETE /v1/tasks/{id}", "ok");
  }

  @Test
  void anyNameStaysInOneLineOfAscii() {
    String name = "a\"}\n{\\\r\u001b[2J" + Character.toString(0x202e) + "é😀";
    bob.send("PUT", "/v1/memory/shop.n/" + User.encode(name), "", "X-Forwarded-For", "\"},{\\");
    Line line = peer.takeLines().get(0);

    assertTrue(line.text().matches("[ -~]+"), line::text);
    assertEquals(name, line.json().at("/ids/1").asText());
    assertEquals("\"},{\\", line.field("forwardedFor"));
  }

  private static String open(String name) {
    return bob.submit("shop." + name, "shop.job", "group: shop." + name);
  }

  private static String failed(String name) {
    String id = open(name);
    String end = "steps: [{ name: a }], permanent: true, error: " + name;
    bob.report(bob.claim(id), "result", end).ok();
    return id;
  }

  private static void assertShowsAda(String id) {
    assertHas("lovelace", bob.get("/v1/tasks/" + id).ok().path("history"));
  }

  @Test
  void aTaskShowsWhoHasCancelledIt() {
    ada.delete("/v1/tasks/" + open("open")).ok();
    ada.delete("/v1/tasks/" + failed("workflow")).ok();
    ada.delete("/v1/groups/" + open("group")).ok();
    ada.tool("task_cancel", "id: " + open("tool")).ok();
    ada.mcp("", "tasks/cancel", User.json("taskId: " + open("extension"))).is("ok");

    List.of("open", "workflow", "group", "tool", "extension")
        .forEach(it -> assertShowsAda("shop." + it));
  }

  @Test
  void aTaskShowsWhoHasRetriedOrRepairedIt() {
    ada.post("/v1/tasks/%s/retry".formatted(failed("single")), "").ok();
    String repairs = "/v1/tasks/%s/repairs".formatted(failed("repaired"));
    failed("grouped");
    peer.takeLines();
    ada.post(repairs, "action: rerun, preview: true").ok();
    ada.post(repairs, "action: rerun").ok();
    assertLine("POST /v1/tasks/{id}/repairs", "ok");
    for (JsonNode group : ada.get("/v1/failures").ok().path("groups")) {
      if (group.path("examples").toString().contains("shop.grouped")) {
        ada.post("/v1/failures/%s/retry".formatted(group.path("id").asText()), "").ok();
      }
    }
    assertLine("POST /v1/failures/{id}/retry", "ok");

    List.of("single", "repaired", "grouped").forEach(it -> assertShowsAda("shop." + it));
  }
}
