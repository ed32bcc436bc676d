package dev.mesh.passes;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.http.access.Tokens;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The events that end a pass, and those that do not. */
abstract class ValidityCases extends PassFixture {
  @Test
  void aPassLastsFifteenMinutesUnlessItHasATtl() {
    submit("lasting");
    Map.of("", Duration.ofMinutes(15), "'ttl':'30d'", Duration.ofDays(30))
        .forEach((fields, ttl) -> {
          Instant earliest = Instant.now().plus(ttl).minusSeconds(1);
          Instant expires =
              Instant.parse(admin.askForPass("lasting", fields).json(201).get("expires").asText());
          assertTrue(expires.isAfter(earliest), fields);
          assertFalse(expires.isAfter(Instant.now().plus(ttl)), fields);
        });
  }

  @Test
  void anExpiryAndARevocationCloseOpenStreams() {
    Run run = claim(submit("closing"));
    run.emit(1, "early");
    TestNode.command(0, "keys issue backend --dir", folder.toString());
    Iterator<String> lasting = browser.follow(admin.pass("closing", ""));
    List<String> passes =
        List.of(
            newToken("backend", "'role':'read'").pass("closing", ""),
            withKey("backend").pass("closing", ""),
            admin.pass("closing", "'ttl':'5s'"));
    List<Iterator<String>> streams = passes.stream().map(browser::follow).toList();

    admin.delete("/v1/tokens/backend").json(200);
    admin.delete("/v1/keys/backend").json(200);
    for (Iterator<String> stream : streams) {
      assertHas("early", readUntil("\"error\":\"unauthorized\"", stream));
      stream.forEachRemaining(line -> assertEquals("", line));
    }
    newToken("backend", "'role':'read'");
    passes.forEach(pass -> assertEquals(401, browser.get(pass, AS_PAGES).status()));
    run.emit(2, "late");
    run.report("result", "'result':1");
    assertHas("late", readUntil("event: end", lasting));
  }

  /** Returns the text up to the line with a part. Keep-alive comments let the deadline work. */
  static String readUntil(String part, Iterator<String> lines) {
    StringBuilder text = new StringBuilder();
    Instant deadline = Instant.now().plusSeconds(30);
    while (text.indexOf(part) < 0) {
      assertTrue(lines.hasNext() && Instant.now().isBefore(deadline), text::toString);
      text.append(lines.next()).append('\n');
    }
    return text.toString();
  }

  @Test
  void anAdminListsAndDeletesPasses() {
    String pass = admin.pass(submit("listed"), "");
    String hash = Tokens.hash(pass.substring("/v1/passes/".length()));
    String keys = "--keys=" + folder.resolve("peer.pem");

    assertHas(hash, peer.run(0, "kv list -n mesh.passes", keys));
    peer.run(0, "kv delete -n mesh.passes", hash, keys);
    assertEquals(401, browser.get(pass, AS_PAGES).status());
  }

  @Test
  void aLaterTaskWithTheSameIdIsNotReached() {
    String stream = admin.pass(submit("reused"), "");
    String signal = admin.pass("reused", "'signal':'s'");
    claim("reused").report("result", "'result':1");
    admin.post("/v1/tasks/reused/repairs", "{'action':'delete'}").json(200);
    submit("reused");

    assertEquals(410, browser.get(stream, AS_PAGES).status());
    assertEquals(410, browser.post(signal, "1").status());
    assertEquals(List.of(), signalsOf("reused"));
  }

  @Test
  void theNextTaskOfSignalOrStartIsNotReached() {
    String start = "{'task':{'kind':'cart'},'value':1}";
    admin.post("/v1/tasks/cart/signals/add/start?id=a", start).json(200);
    String pass = admin.pass("cart", "");
    Run run = claim("cart");
    run.store("{'name':'taken:signal:add'}");
    run.report("result", "'result':1");
    admin.post("/v1/tasks/cart/signals/add/start?id=b", start).json(200);

    assertEquals(410, browser.get(pass, AS_PAGES).status());
  }

  @Test
  void aPassOutlivesManyRetries() {
    String pass = admin.pass(submit("retried"), "'signal':'s'");
    for (int i = 0; i < 30; i++) {
      claim("retried").report("result", "'error':'no'");
      admin.post("/v1/tasks/retried/retry", "").json(200);
    }

    browser.post(pass, "1").json(200);
    assertEquals(List.of("1"), signalsOf("retried"));
  }

  @Test
  void aPassOutlivesTheRetryOfATaskThatNeverRan() {
    submit("before");
    admin.post("/v1/tasks", "{'id':'behind','kind':'behind','after':['before']}").json(202);
    String pass = admin.pass("behind", "");
    claim("before").report("result", "'error':'no'");
    admin.get("/v1/tasks/behind?wait=60s").json(200);
    admin.post("/v1/tasks/before/retry", "").json(200);
    admin.post("/v1/tasks/behind/retry", "").json(200);

    browser.get(pass, AS_PAGES).json(200);
    admin.delete("/v1/tasks/behind").json(200);
    browser.get(pass, AS_PAGES).json(200);
  }

  @Test
  void aPassOutlivesContinueAsNewAfterARetry() {
    String pass = admin.pass(submit("continued"), "'signal':'s'");
    claim("continued").report("result", "'error':'no'");
    admin.post("/v1/tasks/continued/retry", "").json(200);
    RemoteMesh mesh = new RemoteMesh(peer.client(Credentials.of(folder.resolve("peer.pem"))));
    CompletableFuture<Void> lastRun = new CompletableFuture<>();
    try (RemoteWorker worker = RemoteWorker.of(mesh)) {
      worker.handle(
          "continued",
          steps -> {
            if (steps.payload().length < 3) {
              return steps.continueAsNew(new byte[steps.payload().length + 1]);
            }
            lastRun.complete(null);
            return CompletableFuture.completedStage(steps.signal("s"));
          });
      await().until(lastRun::isDone);

      browser.post(pass, "hello").json(200);
      assertEquals(
          "hello", admin.get("/v1/tasks/continued?wait=60s").json(200).path("result").asText());
    }
  }
}
