package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.Request;
import dev.mesh.multijvm.samples.writer.SampleClient;

/** The calls with which a subclass ends the tasks of one round. An id lacks the round's prefix. */
abstract class RoundChecks {
  final OpenedSample opened;
  final SampleClient client;
  final String round;

  RoundChecks(OpenedSample opened, SampleClient client, String round) {
    this.opened = opened;
    this.client = client;
    this.round = round;
  }

  void report(String id, String token) {
    call(post("/v1/tasks/@-" + id + "/result", "{'token':" + token + ",'result':'made'}"));
    assertResult(id, "made");
  }

  void queue(String id, String name, String value) {
    call(post("/v1/tasks/@-%s/signals/%s?id=%s".formatted(id, name, value), value));
  }

  JsonNode claim(String kind) {
    String claim = "{'worker':'eve','kinds':['%s'],'wait':'30s'}";
    return call(post("/v1/work", claim.formatted(kind))).required(0);
  }

  void go(String id) {
    call(post("/v1/tasks/@-" + id + "/signals/go", "now"));
  }

  void assertRefused(int status, Request request) {
    SampleClient.Answer answer =
        client.await(request.inRound(round), it -> it.status() != 0 && it.status() != 503);
    assertEquals(status, answer.status(), request + ": " + answer);
  }

  /** Compares the result of a typed kind, which is JSON. */
  void assertText(String id, String expected) {
    assertResult(id, '"' + expected + '"');
  }

  void assertResultAfterGo(String id, String expected) {
    go(id);
    assertResult(id, expected);
  }

  void assertResult(String id, String expected) {
    assertEquals(expected, await(id, "completed").path("result").asText(), round + "-" + id);
  }

  JsonNode await(String id, String status) {
    return client.awaitTask(round + "-" + id, status);
  }

  JsonNode call(Request request) {
    return client.call(request.inRound(round));
  }
}
