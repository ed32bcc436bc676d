package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static dev.mesh.multijvm.samples.writer.Request.put;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.samples.writer.Request;
import dev.mesh.multijvm.samples.writer.Sample;
import dev.mesh.multijvm.samples.writer.Sample.Probe;
import dev.mesh.multijvm.samples.writer.SampleClient;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.testkit.TestPeer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** What a user must find in an opened sample, and must be able to do with it. */
final class SampleChecks {
  private final OpenedSample opened;
  private final SampleClient client;

  SampleChecks(OpenedSample opened, int peer) {
    this.opened = opened;
    this.client = opened.client(peer);
  }

  /** Repeats the recorded requests. An answer may have gained fields, but must have lost none. */
  void findsTheRecordedAnswers() {
    long soon = Instant.now().plus(TestPeer.TIMEOUT).toEpochMilli();
    List<Probe> probes =
        opened.sample().probes().stream().filter(it -> it.validUntilMillis() > soon).toList();
    assertFalse(probes.isEmpty());
    assertAll(
        probes.stream()
            .map(it ->
                () -> assertContains(it.answer(), client.call(it.request()), it.request() + "")));
  }

  private static void assertContains(JsonNode expected, JsonNode found, String where) {
    if (expected.isObject()) {
      assertTrue(found.isObject(), where + " is " + found);
      if (expected.path("name").asText().equals("note:warnings")) {
        ((ObjectNode) expected)
            .remove("time"); // a warning about successors has the time of the read
      }
      if (where.contains("/presence/")) {
        ((ObjectNode) expected).remove("lastSeen"); // each call of an agent renews it
      }
      if (expected.path("whyCode").asText().equals("busy-workers")) {
        ((ObjectNode) expected).remove(List.of("why", "whyCode")); // those workers are gone
      }
      expected.forEachEntry(
          (name, value) -> assertContains(value, found.path(name), where + "/" + name));
    } else if (expected.isArray() && found.isArray() && expected.size() == found.size()) {
      for (int i = 0; i < expected.size(); i++) {
        assertContains(expected.get(i), found.get(i), where + "/" + i);
      }
    } else {
      assertEquals(expected, found, where);
    }
  }

  /** Waits until the mesh has risen by itself to the highest feature level of this build. */
  void reachesTheHighestLevel() {
    int highest = FeatureGate.THIS_BUILD.maxLevel();
    client.await(get("/v1/upgrade"), it -> it.body().path("level").asInt() == highest);
  }

  /** Finds the writes that no peer had applied when the peers were killed. */
  void findsTheLateWrites() {
    assertEquals("late-value", text(get("/v1/memory/late/key")));
    assertEquals("stamped when opened", result("late-task"));
    assertEquals(1, client.call(get("/v1/locks/late-lock")).path("holders").size());
    assertEquals("ship it", client.call(get("/v1/decisions/late-decision")).path("body").asText());
    assertEquals("early;late-event;", text(get("/diary/replicated/late")));
    assertEquals(opened.fact("notebook") + "late-note;", text(get("/notebook/raft")));
    client.await(get("/v1/memory/late/brief"), it -> it.status() == 404);
  }

  /** Goes on with everything that was under way. */
  void continuesTheWork() {
    for (String round : Sample.ROUNDS) {
      finishesTheWorkflow(round);
      if (opened.sample().facts().containsKey(Sample.HAS_WORKFLOWS)) {
        new WorkflowChecks(opened, client, round).finishesAll();
      }
      if (opened.sample().facts().containsKey(Sample.HAS_TYPED_WORKFLOWS)) {
        new KeyChecks(opened, client, round).finishesAll();
        new ConversationChecks(opened, client, round).finishesAll();
      }
      if (opened.sample().facts().containsKey(Sample.HAS_LEVEL_3)) {
        new Level3Checks(opened, client, round).finishesAll();
      }
      if (opened.sample().facts().containsKey(Sample.HAS_LEVEL_4)) {
        new Level4Checks(opened, client, round).finishesAll();
      }
      finishesTheOpenTasks(round);
      runsTheSchedule(round);
      passesTheLockOn(round);
      endsTheOpenDecision(round);
      appends(round);
    }
  }

  private void finishesTheWorkflow(String round) {
    client.call(post("/v1/tasks/" + round + "-order/signals/receipt", "paid"));
    Instant wakesAt = Instant.ofEpochMilli(opened.sample().wakesAtMillis());
    await("the end of the sleep in a sample that was just written")
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(10))
        .until(() -> Instant.now().isAfter(wakesAt));
    assertEquals(
        "charged when written, stamped when written, approved by Ada, to Lisbon, paid, shipped when opened",
        result(round + "-order"));
  }

  private void finishesTheOpenTasks(String round) {
    assertEquals("done", result(round + "-running"));

    client.call(post("/v1/tasks/" + round + "-failed/retry", ""));
    assertEquals("mended", result(round + "-failed"));

    report(round + "-claimed", opened.fact(round + "-claim-token"));

    JsonNode open = claim(round + "-outside");
    assertEquals("AP+A", open.path("payloadBase64").asText());
    assertEquals("2200-01-01T00:00:00Z", open.path("deadline").asText());

    client.call(post("/v1/kinds/" + round + "-paused/resume", ""));
    JsonNode paused = claim(round + "-paused");
    assertEquals("kept", paused.path("payload").asText());
    report(round + "-paused", paused.path("token").asText());
    assertEquals("stamped when opened", result(round + "-blocked"));
  }

  private JsonNode claim(String kind) {
    String claim = "{'worker':'bob','kinds':['%s'],'capabilities':['gpu'],'wait':'30s'}";
    return client.call(post("/v1/work", claim.formatted(kind))).path(0);
  }

  private void report(String task, String token) {
    client.call(post("/v1/tasks/" + task + "/result", "{'token':" + token + ",'result':'made'}"));
    assertEquals("made", result(task));
  }

  private void runsTheSchedule(String round) {
    client.await(
        get("/v1/tasks?status=completed&after=" + round + "-tick"),
        tasks ->
            tasks
                .body()
                .valueStream()
                .map(task -> task.path("id").asText())
                .anyMatch(
                    id -> id.startsWith(round + "-tick:") && result(id).endsWith("when opened")));
  }

  private void passesTheLockOn(String round) {
    String holder = opened.fact(round + "-holder");
    String lock = "/v1/locks/" + round + "-lock";
    Request acquire = post(lock, "{'session':'" + opened.fact(round + "-reader") + "'}");
    client.call(put("/v1/sessions/" + holder, ""));
    client.await(acquire, it -> it.status() == 409);

    client.call(delete("/v1/sessions/" + holder));
    long token = client.call(acquire).path("token").asLong();
    assertTrue(token > Long.parseLong(opened.fact(round + "-lock-token")));
    client.await(get("/v1/memory/" + round + "-bound/service"), it -> it.status() == 404);
  }

  /** A vote lasts 30 days at most, so the decision has expired in all but new samples. */
  private void endsTheOpenDecision(String round) {
    String path = "/v1/decisions/" + round + "-open";
    Request vote = post(path + "/votes", "{'voter':'bob','approve':true}");
    boolean hasCounted =
        client.await(vote, it -> it.status() == 200 || it.status() == 409).status() == 200;
    JsonNode decision = client.call(get(path + "?wait=30s"));
    assertEquals(hasCounted ? "approved" : "expired", decision.path("status").asText());
    assertTrue(
        hasCounted || Instant.now().isAfter(Instant.parse(decision.path("deadline").asText())));
  }

  private void appends(String round) {
    assertEquals("42", client.call(put(counter(round) + "?add=1", "")).path("value").asText());
    assertEquals("[one;two;]three;four;", text(post("/diary/replicated/" + round, "four")));
    for (String notebook : List.of("/notebook/raft", "/notebook/pbft")) {
      assertEquals(text(get(notebook)) + "more;", text(post(notebook, "more")));
    }
  }

  private static String counter(String round) {
    return "/v1/memory/" + round + "-values/counter";
  }

  private String result(String task) {
    return client.awaitTask(task, "completed").path("result").asText();
  }

  private String text(Request request) {
    return client.call(request).asText();
  }
}
