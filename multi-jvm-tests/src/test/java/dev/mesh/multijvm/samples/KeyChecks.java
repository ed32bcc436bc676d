package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.SampleClient;
import java.util.ArrayList;
import java.util.List;

/** Ends the work that the writer's class {@code KeysAndTenants} has left in one round. */
final class KeyChecks extends RoundChecks {
  private static final String ONE = "one when written, ";
  private static final String WAIT = "wait when written";

  KeyChecks(OpenedSample opened, SampleClient client, String round) {
    super(opened, client, round);
  }

  void finishesAll() {
    goesOnWithTheStates();
    keepsTheOrder();
    freesTheBlockedKeys();
    keepsTheModes();
    endsTheKeyedChildren();
    servesTheOutsideWorker();
    goesOnWithTheRound();
    passesThePermitsOn();
  }

  private void goesOnWithTheStates() {
    call(post("/v1/schedules/@-keyed/run", ""));
    awaitKey("idle", "planned when opened");
    assertText(
        deposit("idle", "more", ""),
        ONE + "two when written, planned when opened, more when opened");
    assertText(deposit("cleared", "more", ""), "more when opened");
    client.await(get("/v1/serial-keys/@-brief").inRound(round), it -> !it.body().has("state"));
    assertText(deposit("brief", "more", ""), "more when opened");
  }

  private void awaitKey(String key, String entry) {
    client.await(
        get("/v1/serial-keys/@-" + key).inRound(round),
        it -> it.body().path("state").asText().contains(entry));
  }

  private void keepsTheOrder() {
    go("opener");
    go("queue~wait");
    assertText("queue~last", WAIT + ", low when opened, high when opened, last when opened");
    assertText("busy~next", "hang when written, next when opened");
    go("undoing~wait");
    assertText("undoing~next", "next when opened");
    go("looping~again");
    assertText("looping~again", "again when written, " + WAIT);
  }

  private void freesTheBlockedKeys() {
    call(post("/v1/tasks/@-to-retry~fail/retry", ""));
    assertText("to-retry~next", ONE + "fail when written, next when opened");
    call(post("/v1/tasks/@-to-skip~fail/skip", ""));
    assertText("to-skip~next", ONE + "next when opened");
    call(delete("/v1/tasks/@-to-cancel~fail"));
    assertText("to-cancel~next", ONE + "next when opened");
    assertFalse(call(get("/v1/blocked-keys")).toString().contains(round));
    for (String id : List.of("skipped~fail", "idle~refuse")) {
      assertRefused(409, post("/v1/tasks/@-" + id + "/retry", ""));
    }
  }

  private void keepsTheModes() {
    deposit("debounced", "newest", ",'serialMode':'debounce'");
    assertSuperseded("debounced~new", "debounced~newest");
    go("debounced~wait");
    assertText("debounced~newest", WAIT + ", newest when opened");
    assertText("delayed~new", "new when opened");

    String singleton = ",'serialMode':'singleton'";
    assertSuperseded(deposit("single", "early", singleton), "single~wait");
    go("single~wait");
    assertText("single~wait", WAIT);
    assertText(deposit("single", "late", singleton), WAIT + ", late when opened");
  }

  private void assertSuperseded(String loser, String winner) {
    assertEquals(round + "-" + winner, await(loser, "cancelled").path("supersededBy").asText());
  }

  private void endsTheKeyedChildren() {
    go("transfer-to~wait");
    assertText("transfer", "moved when written; " + WAIT + ", moved when opened");

    call(delete("/v1/tasks/@-transfer-to-cancel"));
    client.await(
        get("/v1/serial-keys/@-transfer-to-cancel-to").inRound(round),
        it -> it.body().path("waiting").asInt(-1) == 0);
    go("transfer-to-cancel-to~wait");
    assertText(deposit("transfer-to-cancel-to", "more", ""), WAIT + ", more when opened");
  }

  private void servesTheOutsideWorker() {
    report("bytes~two", opened.fact(round + "-bytes-token"));
    JsonNode claimed = claim("@-keyed");
    assertEquals(List.of("AP+A"), claimed.path("steps").findValuesAsText("valueBase64"));
    report("bytes~three", claimed.path("token").asText());
  }

  private void goesOnWithTheRound() {
    List<String> expected =
        List.of("big-2", "small-1", "big-3", "big-4", "small-2", "big-5", "big-6", "small-3");
    List<String> served = new ArrayList<>();
    while (served.size() < expected.size()) {
      JsonNode claimed = claim("@-fair");
      String id = claimed.path("id").asText().substring(round.length() + 1);
      report(id, claimed.path("token").asText());
      served.add(id);
    }
    assertEquals(expected, served);
  }

  private void passesThePermitsOn() {
    List<String> waiting = List.of("some-permits", "no-permits");
    for (String id : waiting) {
      assertEquals("queued", call(get("/v1/tasks/@-" + id)).path("status").asText());
    }
    report("permits", opened.fact(round + "-permits-token"));
    waiting.forEach(id -> assertResult(id, "stamped when opened"));
    assertResult("paced-2", "stamped when opened");
  }

  private String deposit(String key, String word, String fields) {
    String task = "{'id':'%s','kind':'deposit','payload':'%<s','serialKey':'@-%s'%s}";
    call(post("/v1/tasks", task.formatted(word, key, fields)));
    return key + "~" + word;
  }
}
