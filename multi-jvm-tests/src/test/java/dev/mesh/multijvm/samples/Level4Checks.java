package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.Request;
import dev.mesh.multijvm.samples.writer.Sample;
import dev.mesh.multijvm.samples.writer.SampleClient;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Ends the work that the writer's class {@code Level4Data} has left in one round. */
final class Level4Checks extends RoundChecks {
  private static final String DONE = "reserve 1, charge 2";
  private static final String RECALLED = DONE + ", refund 2, recall-parcel 3";
  private static final String UNDONE = "refund 2, recall-parcel 3, restock 4, release 1";

  Level4Checks(OpenedSample opened, SampleClient client, String round) {
    super(opened, client, round);
  }

  void finishesAll() {
    endsTheOpenSagas();
    goesOnWithTheEndings();
    freesTheStuckTasks();
    goesOnListening();
    goesOnInsideTheListener();
    drainsTheBacklogs();
    keepsTheStates();
    liftsTheCap();
  }

  private void endsTheOpenSagas() {
    go("saga");
    assertEffects("saga", "completed", DONE, "confirm 3");
    call(delete("/v1/tasks/@-saga-to-cancel"));
    assertEffects("saga-to-cancel", "cancelled", DONE, UNDONE);
    assertEffects("saga-expiring", "expired", DONE, UNDONE);
  }

  private void goesOnWithTheEndings() {
    assertEffects("saga-undone", "cancelled", DONE + ", " + UNDONE, "");
    go("saga-stopping");
    assertEffects("saga-stopping", "cancelled", DONE, UNDONE);

    assertEffects("trip", "queued", "book 1", "");
    queue("trip:saga", "returned", "now");
    assertEffects("trip:saga", "cancelled", RECALLED, "restock 4, release 1");
    assertEffects("trip", "cancelled", "book 1", "unbook 1");
    assertEffects("saga-hanging", "failed", RECALLED + ", restock 4", "restock 4, release 1");
  }

  private void freesTheStuckTasks() {
    call(post("/v1/tasks/@-saga-stuck/retry", ""));
    assertEffects("saga-stuck", "failed", RECALLED + ", restock 4", "restock 4, release 1");
    repair("saga-to-terminate", "{'action':'terminate'}");
    for (String id : List.of("saga-to-terminate", "saga-terminated")) {
      assertEffects(id, "cancelled", RECALLED + ", restock 4", "");
    }
    repair("saga-unknown", "{'action':'supply','entry':'wire','result':'\\'by hand\\''}");
    assertText("saga-unknown", "by hand");
    assertEffects("saga-unknown", "completed", DONE, "");
    assertEquals(List.of(), call(get("/v1/tasks?stuck=true&idPrefix=@")).findValuesAsText("id"));
  }

  private void goesOnListening() {
    assertEquals("negative when written", rejection("-1").path("reason").asText());
    assertTrue(rejection("many").path("setAside").asBoolean());
    repair("basket", "{'action':'redeliver','entry':'signal:tip'}");
    assertEquals("\"put when written\"", putAsBob("basket", "1"));
    assertEquals("\"put when opened\"", putAsBob("basket", "0"));
    assertText("basket", "1 from ada, tip plenty, 0 from bob");
    assertEffects("basket", "completed", "put 1", "put 2");
  }

  /** The tip stays aside, although the code can now read it. */
  private void goesOnInsideTheListener() {
    Request repeat = post("/v1/tasks/@-basket-held/signals/put", "2").inRound(round);
    client.with("Mesh-Delivery", "once").call(repeat);
    go("basket-held");
    putAsBob("basket-held", "0");
    assertText("basket-held", "1 from ada, 2 from ada, 0 from bob");
    assertEffects("basket-held", "completed", "put 1", "put 2, put 3");
    assertEquals(
        List.of("plenty", "many"),
        await("basket-held", "completed").path("unread").findValuesAsText("id"));
  }

  private JsonNode rejection(String value) {
    return client.await(put("basket", value), it -> it.status() == 422).body();
  }

  private String putAsBob(String id, String value) {
    SampleClient bob = client.with("Mesh-Signal-Headers", "{\"user\":\"bob\"}");
    return bob.call(put(id, value)).path("reply").asText();
  }

  private Request put(String id, String value) {
    return post("/v1/tasks/@-%s/signals/put?id=%s&wait=60s".formatted(id, value), value)
        .inRound(round);
  }

  private void drainsTheBacklogs() {
    for (String id : List.of("backlog-take", "backlog-poll")) {
      queue(id, "item", String.valueOf(Sample.QUEUED_SIGNALS - 1)); // a repeat
      go(id + ":gate");
      assertText(id, IntStream.range(0, Sample.QUEUED_SIGNALS).boxed().toList().toString());
      assertFalse(await(id, "completed").has("unread"));
    }
  }

  private void keepsTheStates() {
    call(delete("/v1/tasks/@-spending~wait"));
    assertState("spending", "wait when written");
    client.await(get("/v1/serial-keys/@-spent").inRound(round), it -> !it.body().has("state"));
    assertState("spent", "none");
    assertState("saved", "coin when written");
  }

  private void assertState(String key, String expected) {
    String task = "{'id':'last','kind':'glance','payload':'none','serialKey':'@-%s'}";
    call(post("/v1/tasks", task.formatted(key)));
    assertText(key + "~last", expected);
  }

  private void liftsTheCap() {
    assertEquals("queued", call(get("/v1/tasks/@-capped-2")).path("status").asText());
    call(delete("/v1/limits/@-lowered"));
    assertResult("capped-2", "stamped when opened");
    report("capped-1", opened.fact(round + "-capped-token"));
  }

  private void repair(String id, String repair) {
    call(post("/v1/tasks/@-" + id + "/repairs", repair));
  }

  /** Compares the effects of both phases. Equal numbers stand for equal idempotency keys. */
  private void assertEffects(String id, String status, String whenWritten, String whenOpened) {
    await(id, status);
    List<String[]> lines =
        call(get("/v1/memory/effects/@-" + id))
            .asText()
            .lines()
            .map(it -> it.split(" ", -1))
            .toList();
    List<String> keys = lines.stream().map(it -> it[2]).distinct().toList();
    List<String> before = new ArrayList<>();
    List<String> after = new ArrayList<>();
    for (String[] line : lines) {
      (line[0].equals("written") ? before : after).add(line[1] + " " + (keys.indexOf(line[2]) + 1));
    }
    assertEquals(whenWritten, String.join(", ", before), round + "-" + id);
    assertEquals(whenOpened, String.join(", ", after), round + "-" + id);
  }
}
