package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static dev.mesh.multijvm.samples.writer.Request.put;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Leaves the data of feature level 4: exact tasks in each state of an ending, mailboxes, and the
 * choices of an operator. The handlers are in {@code SampleExactWorkflows}, and {@code
 * Level4Checks} ends the work.
 */
final class Level4Data extends RoundWriter {
  Level4Data(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    super(client, recorder, facts, round, wakesAt);
  }

  void store() {
    client.await(get("/v1/upgrade"), it -> it.body().path("level").asInt() >= 4);
    storeOpenSagas();
    storeEndings();
    storeStuckTasks();
    storeListeners();
    storeBacklogs();
    storeKeys();
    storeLimits();
    storeTeam();
    storeSchedule();
    call(put("/v1/work/kinds/@-old/compat", "{'release':'0.4'}"));
    record("/v1/compat");
  }

  private void storeOpenSagas() {
    for (String id : List.of("saga", "saga-to-cancel")) {
      start(id, "saga", "wait");
      keepWaiting(id, GO);
    }
    recorder.addWhole(named(get("/v1/tasks/@-saga/history")));
    submit("saga-expiring", "saga", ",'payload':'wait','deadline':'" + wakesAt + "'");
    awaitWaiting("saga-expiring", GO);
  }

  private void storeEndings() {
    start("saga-undone", "saga", "wait");
    cancelAtGo("saga-undone", "saga-undone");
    keep("saga-undone", "cancelled");

    start("saga-stopping", "saga", "shield");
    cancelAtGo("saga-stopping", "saga-stopping");
    keepWith("saga-stopping", "stopping");

    start("trip", "trip", "pause");
    cancelAtGo("trip", "trip:saga");
    keepWaiting("trip:saga", "the signal 'returned'");
    keepWith("trip", "stopping");

    start("saga-hanging", "saga", "hang");
    client.await(
        task("saga-hanging"), it -> it.body().path("progress").asText().equals("restocking"));
  }

  private void cancelAtGo(String id, String waiter) {
    awaitWaiting(waiter, GO);
    client.with("Prefer", "respond-async").call(named(delete("/v1/tasks/@-" + id)));
  }

  private void storeStuckTasks() {
    for (String id : List.of("saga-stuck", "saga-to-terminate", "saga-terminated")) {
      start(id, "saga", "break");
      keepWith(id, "stuck");
    }
    call(post("/v1/tasks/@-saga-terminated/repairs", "{'action':'terminate','reason':'by hand'}"));
    start("saga-unknown", "saga", "doubt");
    keepWith("saga-unknown", "stuck");
    record("/v1/tasks?stuck=true&idPrefix=@");
  }

  /** Leaves a handler whose listeners wait for signals, and one that waits inside a listener. */
  private void storeListeners() {
    SampleClient ada = client.with("Mesh-Signal-Headers", "{\"user\":\"ada\"}");
    for (String id : List.of("basket", "basket-held")) {
      start(id, "basket", "none");
      queue(id, "tip", "plenty");
      queue(id, "put", "-1");
      queue(id, "put", "many");
      ada.call(named(post("/v1/tasks/@-" + id + "/signals/put?id=1&wait=60s", "1")))
          .required("reply");
      record("/v1/tasks/@-" + id + "/signals/put/reply?id=1");
      keepWith(id, "unread");
    }
    queue("basket-held", "hold", "on");
    awaitWaiting("basket-held", GO);
    ada.with("Mesh-Delivery", "once").call(named(post("/v1/tasks/@-basket-held/signals/put", "2")));

    start("unread", "saga", "wait");
    queue("unread", "item", "1");
    queue("unread", "go", "now");
    keep("unread", "completed");
  }

  /** Records none of these tasks, because a restore moves a backlog into the history. */
  private void storeBacklogs() {
    for (String way : List.of("take", "poll")) {
      String id = "backlog-" + way;
      start(id, "backlog", "later " + way);
      for (int item = 0; item < Sample.QUEUED_SIGNALS; item++) {
        queue(id, "item", String.valueOf(item));
      }
      queue(id, "go", "now");
      awaitWaiting(id + ":gate", GO);
    }
  }

  /** Leaves the state of an open task, and times to live of a state's writer and of a reader. */
  private void storeKeys() {
    String ttl = ",'serialTtl':'" + secondsLeft() + "'";
    keepWaiting(submitKeyed("spending", "wallet", "wait", ""), GO);
    keep(submitKeyed("spent", "wallet", "coin", ttl), "completed");
    keep(submitKeyed("saved", "wallet", "coin", ""), "completed");
    keep(submitKeyed("saved", "glance", "look", ttl), "completed");
    record("/v1/serial-keys/@-spending");
    record("/v1/serial-keys/@-saved");
  }

  /** Leaves a cap that an operator has lowered, and a rate with the same key. */
  private void storeLimits() {
    call(put("/v1/limits/@-lowered", "{'max':1}"));
    String cap = ",'limit':{'key':'@-lowered','max':5}";
    submit("capped-1", "@-capped", cap);
    facts.put(round + "-capped-token", claim("@-capped"));
    submit("capped-2", "stamp", cap);
    keepWaiting("capped-2", "at the same time");
    submit(
        "uncapped",
        "stamp",
        ",'limit':{'key':'@-lowered','max':1,'per':'%s'}".formatted(secondsLeft()));
    keep("uncapped", "completed");
    call(put("/v1/limits/@-raised", "{'max':1000,'per':'1h'}"));
    record("/v1/limits?prefix=@-raised");
  }

  private void storeTeam() {
    call(post("/v1/tokens", "{'name':'@-rotated','team':'@','ttl':'3650d'}"));
    call(post("/v1/tokens/@-rotated/rotate", "{'overlap':'30d'}"));
    call(put("/v1/quotas/@", "{'spaceBytes':100000000,'requestsPerSecond':500}"));
    call(post("/v1/tasks", "{'id':'@.open','kind':'@.work','payload':'of a team'}"));
    record("/v1/quotas");

    remember("replaced-token", post("/v1/tokens", "{'name':'@-renewed','role':'read'}"));
    remember("renewed-token", post("/v1/tokens/@-renewed/rotate", "{'overlap':'0s'}"));
    remember("expired-token", post("/v1/tokens", "{'name':'@-brief','ttl':'1s'}"));
  }

  private void remember(String fact, Request request) {
    facts.put(round + "-" + fact, call(request).required("token").asText());
  }

  private void storeSchedule() {
    call(
        put(
            "/v1/schedules/@-dormant",
            "{'when':'0 3 * * *','paused':true,'task':{'kind':'stamp'}}"));
    String span = "{'from':'2020-01-01T00:00:00Z','to':'2020-01-03T00:00:00Z'}";
    call(post("/v1/schedules/@-dormant/backfill", span))
        .required("tasks")
        .forEach(id -> keep(id.asText().substring(round.length() + 1), "completed"));
    record("/v1/schedules/@-dormant");
  }

  private void keepWith(String id, String field) {
    client.await(task(id), it -> it.body().has(field));
    recorder.add(task(id));
  }
}
