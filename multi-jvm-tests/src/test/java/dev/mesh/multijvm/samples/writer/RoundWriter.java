package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * The calls with which a subclass leaves tasks in one round of a sample. The {@link Recorder} gets
 * only the tasks that stay as they are until a client calls.
 */
abstract class RoundWriter {
  static final String GO = "the signal 'go'";

  final SampleClient client;
  final Recorder recorder;
  final Map<String, String> facts;
  final String round;
  final Instant wakesAt;

  /**
   * @param round the prefix of all names, which {@code @} stands for in requests
   * @param wakesAt when the timers and the pauses end
   */
  RoundWriter(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    this.client = client;
    this.recorder = recorder;
    this.facts = facts;
    this.round = round;
    this.wakesAt = wakesAt;
  }

  void record(String path) {
    recorder.add(named(get(path)));
  }

  String claim(String kind) {
    String claim = "{'worker':'eve','kinds':['%s'],'lease':'1h','wait':'20s'}".formatted(kind);
    return call(post("/v1/work", claim)).path(0).required("token").asText();
  }

  String untilWaking() {
    return ",'payload':'" + Duration.between(Instant.now(), wakesAt) + "'";
  }

  String secondsLeft() {
    return Duration.between(Instant.now(), wakesAt).toSeconds() + "s";
  }

  void submit(String id, String kind, String fields) {
    call(post("/v1/tasks", "{'id':'@-%s','kind':'%s'%s}".formatted(id, kind, fields)));
  }

  void start(String id, String kind, String payload) {
    submit(id, kind, ",'payload':'" + payload + "'");
  }

  /** Submits a task whose id and payload are the word, and returns its id without the round. */
  String submitKeyed(String key, String kind, String word, String fields) {
    String task = "{'id':'%s','payload':'%<s','kind':'%s','serialKey':'@-%s'%s}";
    call(post("/v1/tasks", task.formatted(word, kind, key, fields)));
    return key + "~" + word;
  }

  /** Queues a signal, whose id is made from its value. */
  void queue(String id, String name, String value) {
    String path = "/v1/tasks/@-%s/signals/%s?id=%s";
    call(post(path.formatted(id, name, value.replace(' ', '-')), value));
  }

  void keep(String id, String status) {
    client.awaitTask(round + "-" + id, status);
    recorder.add(task(id));
  }

  void keepWaiting(String id, String reason) {
    awaitWaiting(id, reason);
    recorder.add(task(id));
  }

  void awaitWaiting(String id, String reason) {
    client.await(task(id), it -> it.body().path("why").asText().contains(reason));
  }

  void awaitStep(String id, String name) {
    client.await(task(id), it -> it.body().path("steps").findValuesAsText("name").contains(name));
  }

  Request task(String id) {
    return named(get("/v1/tasks/@-" + id));
  }

  JsonNode call(Request request) {
    return client.call(named(request));
  }

  Request named(Request request) {
    return request.inRound(round);
  }
}
