package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static dev.mesh.multijvm.samples.writer.Request.put;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Leaves keys, tenants and tasks with several limits in each state that the manual of dc99c2f7
 * describes. The handlers are in {@code SampleTypedWorkflows}, and {@code KeyChecks} ends the work.
 */
final class KeysAndTenants extends RoundWriter {
  private static final String DEBOUNCE = ",'serialMode':'debounce'";
  private static final String SINGLETON = ",'serialMode':'singleton'";

  KeysAndTenants(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    super(client, recorder, facts, round, wakesAt);
  }

  void store() {
    client.await(get("/v1/upgrade"), it -> it.body().path("level").asInt() >= 2);
    storeIdleKeys();
    storeQueues();
    storeBlockedKeys();
    storeModes();
    storeKeyedChildren();
    storeKeyOutside();
    storeTenants();
    storeLimits();
  }

  private void storeIdleKeys() {
    for (String key : List.of("idle", "cleared")) {
      keep(deposit(key, "one", ""), "completed");
      recordKey(key);
    }
    keep(deposit("idle", "refuse", ""), "failed");
    keep(deposit("idle", "two", ""), "completed");
    keep(deposit("cleared", "clear", ""), "completed");

    keep(deposit("lasting", "one", ",'serialTtl':'3650d'"), "completed");
    recorder.addUntil(
        Instant.now().plus(Duration.ofDays(3649)), named(get("/v1/serial-keys/@-lasting")));
    keep(deposit("brief", "one", ",'serialTtl':'" + secondsLeft() + "'"), "completed");

    String task = "{'kind':'deposit','payload':'planned','serialKey':'@-idle','tags':{'by':'@'}}";
    call(put("/v1/schedules/@-keyed", "{'when':'0 3 1 1 *','task':%s}".formatted(task)));
    call(post("/v1/schedules/@-keyed/pause", ""));
    record("/v1/schedules/@-keyed");
  }

  private void storeQueues() {
    keepWaiting(deposit("queue", "wait", ""), GO);
    submit("opener", "gate", "");
    keep(deposit("queue", "last", ",'after':['@-opener']"), "queued");
    keep(deposit("queue", "low", ",'priority':-100"), "queued");
    call(delete("/v1/tasks/@-" + deposit("queue", "dropped", "")));
    keep("queue~dropped", "cancelled");
    keep(deposit("queue", "high", ",'priority':100"), "queued");

    awaitStep(deposit("busy", "hang", ""), "book");
    deposit("busy", "next", "");

    awaitWaiting(deposit("undoing", "wait", ""), GO);
    keep(deposit("undoing", "next", ""), "queued");
    call(delete("/v1/tasks/@-undoing~wait"));
    keepWaiting("undoing~wait:cleanup", GO);

    keepWaiting(deposit("looping", "again", ""), GO);
    List.of("queue", "undoing", "looping").forEach(this::recordKey);
  }

  private void storeBlockedKeys() {
    for (String key : List.of("to-retry", "to-skip", "to-cancel", "skipped")) {
      deposit(key, "one", "");
      keep(deposit(key, "fail", ""), "failed");
      keep(deposit(key, "next", ""), "queued");
      recordKey(key);
    }
    call(post("/v1/tasks/@-skipped~fail/skip", ""));
    keep("skipped~next", "completed");
    record("/v1/blocked-keys");
  }

  private void storeModes() {
    keepWaiting(deposit("debounced", "wait", ""), GO);
    keep(deposit("debounced", "old", DEBOUNCE), "queued");
    keep(deposit("debounced", "new", DEBOUNCE), "queued");
    keep("debounced~old", "cancelled");

    deposit("delayed", "old", DEBOUNCE + ",'notBefore':'2200-01-01T00:00:00Z'");
    deposit("delayed", "new", DEBOUNCE + ",'notBefore':'" + wakesAt + "'");
    keep("delayed~old", "cancelled");

    keepWaiting(deposit("single", "wait", SINGLETON), GO);
    keep(deposit("single", "dropped", SINGLETON), "cancelled");
    List.of("debounced", "single").forEach(this::recordKey);
  }

  /** Leaves a parent with one keyed child that has ended, and one that waits for its key. */
  private void storeKeyedChildren() {
    for (String id : List.of("transfer", "transfer-to-cancel")) {
      keepWaiting(deposit(id + "-to", "wait", ""), GO);
      submit(id, "transfer", ",'payload':'@-%s-from @-%<s-to','fairTenant':'@-bank'".formatted(id));
      String key = "/v1/serial-keys/@-" + id + "-to";
      client.await(named(get(key)), it -> it.body().path("waiting").asInt() == 1);
      recordKey(id + "-to");
      keep(id + ":deposit", "completed");
      keepWaiting(id, "to end");
    }
  }

  /** Leaves a state that is no text, and a head that an outside worker holds. */
  private void storeKeyOutside() {
    for (String id : List.of("one", "two", "three")) {
      call(post("/v1/tasks", "{'id':'%s','kind':'@-keyed','serialKey':'@-bytes'}".formatted(id)));
    }
    String end = "{'token':%s,'steps':[{'name':'note:key','valueBase64':'AP+A'}],'result':1}";
    call(post("/v1/tasks/@-bytes~one/result", end.formatted(claim("@-keyed"))));
    facts.put(round + "-bytes-token", claim("@-keyed"));
    recordKey("bytes");
  }

  /** Leaves two tenants in the middle of a round. */
  private void storeTenants() {
    for (int i = 1; i <= 6; i++) {
      submit("big-" + i, "@-fair", ",'fairTenant':'@-big','fairWeight':2");
    }
    for (int i = 1; i <= 3; i++) {
      submit("small-" + i, "@-fair", ",'fairTenant':'@-small'");
    }
    call(post("/v1/tasks/@-big-1/result", "{'token':%s,'result':1}".formatted(claim("@-fair"))));
    keep("big-1", "completed");
    keep("big-2", "queued");
    record("/v1/tenants");
  }

  /** Leaves a task with all its permits, one that can get only some, and one that gets none. */
  private void storeLimits() {
    String limits = ",'limits':[{'key':'@-%s','max':1},{'key':'@-%s','max':1}]";
    submit("permits", "@-permits", limits.formatted("left", "right"));
    facts.put(round + "-permits-token", claim("@-permits"));
    submit("some-permits", "stamp", limits.formatted("free", "right"));
    submit("no-permits", "stamp", limits.formatted("left", "right"));
    keep("some-permits", "queued");
    keep("no-permits", "queued");

    String rate =
        ",'limit':{'key':'@-wide','max':5},'limits':[{'key':'@-slow','max':1,'per':'%s'}]";
    String fields = rate.formatted(secondsLeft());
    submit("paced-1", "stamp", fields);
    keep("paced-1", "completed");
    submit("paced-2", "stamp", fields);
  }

  private String deposit(String key, String word, String fields) {
    return submitKeyed(key, "deposit", word, fields);
  }

  private void recordKey(String key) {
    recorder.addWhole(named(get("/v1/serial-keys/@-" + key)));
  }
}
