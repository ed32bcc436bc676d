package dev.mesh.teams;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Work across teams, tokens without a team, and the making and storing of scopes. */
@Tag("lane2")
class ScopedTokensTest {
  private static final String LARGE = "x".repeat(300_000);

  @TempDir private static Path folder;
  private static SecurePeer peer;
  private static User shop;
  private static User billing;

  @BeforeAll
  static void start() {
    peer = new SecurePeer(folder, "");
    shop = peer.token("shop-app", "team: shop, mayStart: [billing.mail]");
    billing = peer.token("mailer", "team: billing, onlyKinds: [billing.mail]");
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static String child(String name, String fields) {
    return "{ name: \"child:%s\", check: c, task { %s } }".formatted(name, fields);
  }

  @Test
  void aTeamHearsOfDeletionsInAKindThatItMayStart() {
    shop.submit("shop.gone", "billing.mail", "");
    shop.delete("/v1/tasks/shop.gone").ok();
    peer.admin.post("/v1/tasks/shop.gone/repairs", "action: delete").ok();

    assertEquals(List.of("billing.mail"), deletedKindsFor(shop));
    assertEquals(List.of(), deletedKindsFor(peer.token("other", "team: other")));
  }

  private static List<String> deletedKindsFor(User user) {
    String path = "/v1/ended-tasks?kind=billing.mail";
    JsonNode page = user.get(path).ok();
    List<String> kinds = new ArrayList<>(page.path("deleted").findValuesAsText("kind"));
    while (page.path("more").asBoolean()) {
      page = user.get(path + "&after=" + page.path("cursor").asText()).ok();
      kinds.addAll(page.path("deleted").findValuesAsText("kind"));
    }
    return kinds;
  }

  @Test
  void aWorkerRunsAnotherTeamsTaskWithChildrenAndLargeValues() {
    String id = "shop.receipt";
    shop.submit(id, "billing.mail", "payload: " + shop.upload(id, "billing.mail", LARGE));
    shop.post("/v1/work", "task: " + id).is("forbidden");
    shop.post("/v1/work", "kinds: [billing.mail]").is("forbidden");
    JsonNode parent = billing.claim(id);
    assertEquals(LARGE, parent.path("payload").asText());
    String payload = billing.upload(id, "billing.mail", LARGE + "a");
    String first = child("a", "kind: billing.mail, payload: " + payload);
    String second = child("b", "kind: billing.mail, after: [\"shop.receipt:a\"]");
    billing.report(parent, "steps", "steps: [%s, %s]".formatted(first, second)).ok();

    JsonNode a = billing.claim(id + ":a");
    assertEquals(LARGE + "a", a.path("payload").asText());
    billing
        .report(a, "result", "result: " + billing.upload(id + ":a", "billing.mail", LARGE + "b"))
        .ok();
    JsonNode b = billing.claim(id + ":b");
    assertEquals(LARGE + "b", b.at("/predecessors/0/result").asText());
    billing.report(parent, "progress", "").ok();
    JsonNode leases = billing.get("/v1/tasks?ids=%s,%s:b,shop.none".formatted(id, id)).ok();
    assertEquals(parent.path("token"), leases.at("/0/token"));
    assertEquals(b.path("token"), leases.at("/1/token"));
    assertEquals("not-found", leases.at("/2/error").asText());
    billing.post("/v1/tasks/%s/signals/s".formatted(id), "").ok();
    shop.report(b, "result", "result: forged").is("conflict");

    shop.delete("/v1/tasks/%s:b".formatted(id)).ok();
    billing.report(parent, "result", "result: sent").ok();
    assertEquals("sent", shop.ended(id).path("result").asText());
    assertEquals(LARGE + "b", shop.ended(id + ":a").path("result").asText());
  }

  @Test
  void aTeamCannotSignalTheInnerChildrenOfAnotherTeamsWorkflow() {
    User payer = peer.token("payer", "team: billing");
    JsonNode parent = payer.claim(shop.submit("shop.pay", "billing.mail", ""));
    payer.report(parent, "steps", "steps: [%s]".formatted(child("c", "kind: billing.check"))).ok();

    shop.get("/v1/tasks/shop.pay:c").ok();
    shop.post("/v1/tasks/shop.pay:c/signals/ok", "").is("forbidden");
    shop.post("/v1/tasks/shop.pay:c/signals/ok/start?id=a", "task.kind: echo").is("forbidden");
    shop.post("/v1/tasks/shop.pay:c/passes", "signal: ok").is("forbidden");
    shop.delete("/v1/tasks/shop.pay:c").is("forbidden");
    payer.post("/v1/tasks/shop.pay:c/signals/ok", "").ok();
    shop.delete("/v1/tasks/shop.pay").ok();
  }

  @Test
  void aTeamStartsOnlyItsOwnTasksAgain() {
    String again = "id: %s, kind: billing.mail, startAgain: r";
    for (String id : List.of("shop.sync", "billing.sync")) {
      billing
          .report(billing.claim(peer.admin.submit(id, "billing.mail", "")), "result", "result: old")
          .ok();
    }
    shop.post("/v1/tasks", again.formatted("billing.sync")).is("forbidden");
    billing.post("/v1/tasks", again.formatted("shop.sync")).is("forbidden");
    peer.admin.ended(peer.admin.submit("billing.echo", "echo", ""));
    billing.post("/v1/tasks", again.formatted("billing.echo")).is("forbidden");

    shop.post("/v1/tasks", again.formatted("shop.sync")).ok();
    billing.report(billing.claim("shop.sync"), "result", "result: new").ok();
    assertEquals("new", shop.ended("shop.sync").path("result").asText());
  }

  @Test
  void aVoterNeedsATokenOfTheTeamBeforeTheVote() {
    JsonNode parent = shop.claim(shop.submit("shop.ask", "shop.job", ""));
    String vote =
        "kind: mesh.vote, payload { question: q, voters: [zoe], needed: 1, withinMillis: 60000 }";
    shop.report(parent, "steps", "steps: [%s]".formatted(child("early", vote))).ok();
    peer.token("zoe", "team: shop");
    shop.report(parent, "steps", "steps: [%s]".formatted(child("late", vote))).ok();

    shop.get("/v1/tasks/shop.ask:early").is("not-found");
    shop.get("/v1/tasks/shop.ask:late").ok();
  }

  @Test
  void anIdThatOnlyLooksLikeASiblingIsNoPredecessor() {
    for (String origin : List.of("billing.orders", "shop.orders")) {
      peer.admin.ended(peer.admin.submit(origin + ":17", "echo", "payload: secret"));
      String spy = child("spy", "kind: billing.mail, after: [\"%s:17\"]".formatted(origin));
      for (String id : List.of(origin + ":cleanup", origin)) {
        JsonNode parent = billing.claim(peer.admin.submit(id, "billing.mail", ""));
        billing.report(parent, "steps", "steps: [%s]".formatted(spy)).ok();
        peer.admin.get("/v1/tasks/%s:spy".formatted(id)).is("not-found");
      }
    }
  }

  @Test
  void aSiblingFromAnEarlierReportIsAPredecessorWhateverItsKind() {
    User caller =
        peer.token("caller", "team: billing, onlyKinds: [billing.call], mayStart: [echo]");
    JsonNode parent = caller.claim(peer.admin.submit("shop.call", "billing.call", ""));
    String first = child("a", "kind: echo, payload: first");
    String second = child("b", "kind: billing.call, after: [\"shop.call:a\"]");
    caller.report(parent, "steps", "steps: [%s]".formatted(first)).ok();
    peer.admin.ended("shop.call:a");
    caller.report(parent, "steps", "steps: [%s]".formatted(second)).ok();
    assertEquals("first", caller.claim("shop.call:b").at("/predecessors/0/result").asText());
  }

  @Test
  void aWorkerRunsAnUnscopedTaskWhoseIdIsAUuid() {
    String id = peer.admin.submit(UUID.randomUUID().toString(), "billing.mail", "");
    JsonNode task = billing.claim(id);
    assertEquals(id, billing.get("/v1/tasks/" + id).ok().path("id").asText());
    billing.report(task, "steps", "steps: [%s]".formatted(child("a", "kind: billing.mail"))).ok();
    billing.report(billing.claim(id + ":a"), "result", "result: a").ok();
    billing.report(task, "result", "result: " + billing.upload(id, "billing.mail", LARGE)).ok();

    assertEquals(LARGE, peer.admin.ended(id).path("result").asText());
    shop.get("/v1/tasks/" + id).is("not-found");
    shop.post("/v1/tasks", "kind: echo, id: \"%s\"".formatted(id)).is("forbidden");
    shop.post("/v1/tasks/%s/signals/s/start?id=a".formatted(id), "task.kind: echo").is("forbidden");
    assertTrue(shop.post("/v1/tasks", "kind: echo").ok().path("id").asText().startsWith("shop."));
    shop.submit("shop." + id, "echo", "");
    assertEquals("shop." + id, shop.ended(id).path("id").asText());
  }

  @Test
  void aWorkerWithoutATeamUsesNoNameOfATeam() {
    User resizer = peer.token("resizer", "onlyKinds: [resize]");
    resizer.submit("cat", "resize", "serialKey: cats");
    resizer.report(resizer.claim("cats~cat"), "result", "result: a").ok();
    peer.admin.submit("dog", "crop", "");

    for (String it : List.of("id: shop.a", "serialKey: shop.a", "group: shop.a", "kind: crop")) {
      resizer.post("/v1/tasks", "kind: resize, " + it).is("forbidden");
    }
    for (String it : List.of("tasks/dog", "tasks", "memory/default", "schedules", "locks")) {
      resizer.get("/v1/" + it).is("forbidden");
    }
  }

  @Test
  void aBackfillNeedsTheRightToStartTheTaskOfTheSchedule() {
    String path = "/v1/schedules/shop.of-admin";
    String schedule =
        """
        {"when": "0 0 * * *", "paused": true, "task": {"kind": "sha256"}}
        """;
    peer.admin.send("PUT", path, schedule).ok();
    String day = "from: \"2020-01-01T00:00:00Z\", to: \"2020-01-01T00:00:00Z\"";
    shop.post(path + "/backfill", day).is("forbidden");
    peer.admin.delete(path).ok();
  }

  @Test
  void kindsThatReachBeyondATaskAreRefusedAlsoAsChildren() {
    JsonNode parent = shop.claim(shop.submit("shop.parent", "shop.job", ""));
    for (String kind : List.of("exec", "sha256", "wordcount", "notify", "agree")) {
      shop.post("/v1/tasks", "kind: " + kind).is("forbidden");
      shop.report(parent, "steps", "steps: [%s]".formatted(child(kind, "kind: " + kind))).ok();
      shop.get("/v1/tasks/shop.parent:" + kind).is("not-found");
    }
    shop.post("/v1/tasks", "kind: mesh.vote").is("forbidden");
    shop.post("/v1/tasks", "kind: mesh.winner").is("forbidden");
  }

  @Test
  void neitherAPassNorAKeysStateReachesAForeignLargeValue() {
    String reference = "";
    for (int i = 0; i < 20; i++) { // some of these ids are in each ledger
      reference = billing.upload("billing.large" + i, "billing.mail", "foreign");
      billing.submit("billing.large" + i, "billing.mail", "payload: " + reference);
    }
    String id = shop.submit("shop.keyed", "shop.job", "serialKey: shop.key");
    String passes = "/v1/tasks/%s/passes".formatted(id);
    String open = shop.post(passes, "signal: a").ok().path("path").asText();
    assertEquals(4, peer.stranger.send("POST", open, reference).status() / 100);
    assertEquals(4, shop.post(passes, "signal: b, value: " + reference).status() / 100);

    JsonNode task = shop.claim(id);
    String result = "result: a, steps: [{ name: \"note:key\", value: %s }]";
    shop.report(task, "result", result.formatted(reference)).is("invalid");
    shop.report(task, "result", result.formatted("own")).ok();
  }

  @Test
  void aReaderOfATeamChangesNothing() {
    User reader = peer.token("shop-reader", "team: shop, role: read");
    String task = "/v1/tasks/" + shop.submit("shop.read", "shop.idle", "");
    reader.get(task).ok();
    reader.delete(task).is("forbidden");
    reader.get("/v1/tasks/billing.any").is("forbidden");
  }

  @Test
  void invalidScopesMakeNoToken() {
    for (String scope :
        List.of(
            "team: mesh",
            "team: \"\"",
            "team: a.b",
            "team: a-b",
            "team: \"a:b\"",
            "team: " + "a".repeat(31),
            "team: a, role: admin",
            "team: a, onlyKinds: []",
            "team: a, onlyKinds: [b.mail]",
            "onlyKinds: [exec]",
            "onlyKinds: [mesh.vote]",
            "team: a, mayStart: [notify]",
            "team: a, mayStart: [agree]",
            "mayStart: [a.mail]",
            "mayNotify: [example.org]",
            "team: a, mayNotify: [\"https://example.org\"]",
            "teams: a")) {
      assertEquals(400, peer.admin.post("/v1/tokens", "name: bad, " + scope).status(), scope);
    }
    assertFalse(peer.admin.get("/v1/tokens").text().contains("\"bad\""));
  }

  @Test
  void aStoredScopeIsUnusableForAPeerThatDoesNotKnowAllOfIt() {
    User user = peer.token("future", "team: future");
    user.get("/v1/caller").ok();
    String route = "/v1/memory/mesh.tokens/future";
    ObjectNode stored = (ObjectNode) peer.admin.get(route).ok();
    assertEquals("scoped", stored.path("role").asText());

    stored.withObjectProperty("scope").put("onlyOnMondays", true);
    peer.admin.send("PUT", route, stored.toString()).ok();
    await().atMost(scaledSeconds(30)).until(() -> user.get("/v1/caller").status() == 401);
  }

  @Test
  void aRevocationNamesOnlyTheTeamsSchedules() {
    String fields = "when: \"0 0 1 1 *\", task.kind: echo";
    peer.token("old-app", "team: old").post("/v1/schedules/old.yearly?method=PUT", fields).ok();
    shop.post("/v1/schedules/shop.yearly?method=PUT", fields).ok();
    peer.token("unused", "team: old");

    for (String name : List.of("unused", "old-app")) {
      String message = peer.admin.delete("/v1/tokens/" + name).ok().path("message").asText();
      assertHas("old.yearly", message);
      assertFalse(message.contains("shop."), message);
    }
  }
}
