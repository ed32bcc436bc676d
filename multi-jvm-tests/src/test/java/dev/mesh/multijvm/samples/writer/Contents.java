package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static dev.mesh.multijvm.samples.writer.Request.put;
import static dev.mesh.multijvm.samples.writer.Request.tool;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Stores one of everything that a user can store, and tells a {@link Recorder} how to read it. Add
 * new kinds of data here: the test compares whatever is recorded.
 *
 * <p>Deadlines and times to live are either over at once, or far away. Where the mesh does not
 * allow that, the probe says until when it is valid.
 */
final class Contents {
  private static final String FAR = "2200-01-01T00:00:00Z";

  private final SampleMesh mesh;
  private final SampleClient client;
  private final Recorder recorder;
  private final Map<String, String> facts;
  private final String round;

  /**
   * @param round the prefix of all names, which {@code @} stands for in the requests below
   */
  Contents(SampleMesh mesh, Recorder recorder, Map<String, String> facts, String round) {
    this.mesh = mesh;
    this.client = mesh.client(0);
    this.recorder = recorder;
    this.facts = facts;
    this.round = round;
  }

  void store(Instant wakesAt) {
    storeLocks();
    storeValues();
    storeEndedTasks();
    storeOpenTasks();
    storeWorkflow(wakesAt);
    if (Handlers.UNTYPED.isCompiled()) {
      facts.put(Sample.HAS_WORKFLOWS, "yes");
      new Workflows(client, recorder, facts, round, wakesAt).store();
    }
    if (Handlers.TYPED.isCompiled()) {
      facts.put(Sample.HAS_TYPED_WORKFLOWS, "yes");
      new KeysAndTenants(client, recorder, facts, round, wakesAt).store();
      new Conversations(client, recorder, facts, round, wakesAt).store();
      if (call(get("/v1/upgrade")).path("level").asInt() >= 3) {
        facts.put(Sample.HAS_LEVEL_3, "yes");
        new Level3Data(client, recorder, facts, round, wakesAt).store();
      }
    }
    if (Handlers.EXACT.isCompiled()) {
      facts.put(Sample.HAS_LEVEL_4, "yes");
      new Level4Data(client, recorder, facts, round, wakesAt).store();
    }
    storeSchedules();
    storeDecisions();
    storeTokens();
    storeSwarm();
    storeApplicationState();
  }

  private void storeLocks() {
    String holder = openSession("holder");
    String reader = openSession("reader");
    remember("lock-token", call(post("/v1/locks/@-lock", "{'session':'" + holder + "'}")), "token");
    for (String session : List.of(holder, reader)) {
      call(post("/v1/locks/@-shared", "{'session':'" + session + "','mode':'shared'}"));
      call(post("/v1/locks/@-permits", "{'session':'" + session + "','permits':3}"));
    }
    call(put("/v1/memory/@-bound/service?session=" + holder, "up"));
    record(get("/v1/locks/@-lock"), get("/v1/locks/@-shared"), get("/v1/locks/@-permits"));
    record(get("/v1/memory/@-bound"));
  }

  private String openSession(String owner) {
    JsonNode session = call(post("/v1/sessions", "{'owner':'" + owner + "','timeout':'10m'}"));
    return remember(owner, session, "id");
  }

  private void storeValues() {
    call(put("/v1/memory/@-values/plain", "first"));
    call(put("/v1/memory/@-values/plain", "größer 🙂"));
    call(put("/v1/memory/@-values/empty", ""));
    call(put("/v1/memory/@-values/lasting?ttl=50000d", "for long"));
    call(put("/v1/memory/@-values/counter?add=41", ""));
    call(put("/v1/memory/@-values/deleted", "gone"));
    call(delete("/v1/memory/@-values/deleted"));
    call(
        post(
            "/v1/memory/@-values",
            "{'compare':[{'key':'binary','version':0}],'write':[{'key':'binary','valueBase64':'AP+A'}]}"));
    record(get("/v1/memory/@-values"));
  }

  private void storeEndedTasks() {
    submit("completed", "echo", ",'payload':'hello','group':'@-group'", "completed");
    submit("failed", "broken", ",'retries':2,'group':'@-group'", "failed");
    submit("follower", "echo", ",'after':['@-failed']", "failed");
    submit("expired", "unhandled", ",'deadline':'100ms'", "expired");
    submit("cancelled", "unhandled", "", "queued");
    call(delete("/v1/tasks/@-cancelled"));
    List.of("completed", "failed", "follower", "expired", "cancelled").forEach(this::recordTask);
  }

  private void storeOpenTasks() {
    call(post("/v1/kinds/@-paused/pause", ""));
    submit("paused", "@-paused", ",'payload':'kept','group':'@-group'", "queued");
    submit("blocked", "stamp", ",'after':['@-paused']", "queued");
    submit("later", "echo", ",'notBefore':'" + FAR + "'", "queued");
    submit(
        "open",
        "@-outside",
        ",'payloadBase64':'AP+A','capabilities':['gpu:required'],'priority':7,'deadline':'"
            + FAR
            + "','limit':{'key':'@-limit','max':1}",
        "queued");
    submit("running", "slow", "", "running");
    submit("claimed", "@-claimed", "", "queued");
    JsonNode claims =
        call(post("/v1/work", "{'worker':'ann','kinds':['@-claimed'],'lease':'10m','wait':'20s'}"));
    remember("claim-token", claims.path(0), "token");
    List.of("paused", "blocked", "later", "open").forEach(this::recordTask);
    record(get("/v1/groups/@-group"), get("/v1/kinds"));
  }

  /** Leaves a workflow asleep, with one signal that it has read and one that it has not. */
  private void storeWorkflow(Instant wakesAt) {
    Duration sleep = Duration.between(Instant.now(), wakesAt);
    call(post("/v1/tasks", "{'id':'@-order','kind':'order','payload':'" + sleep + "'}"));
    client.awaitTask(round + "-order:1", "completed");
    call(post("/v1/tasks/@-order/signals/approved", "approved by Ada"));
    awaitAsleep();
    call(post("/v1/tasks/@-order/signals/address", "to Lisbon"));
    recordTask("order:1");
  }

  void awaitAsleep() {
    client.await(
        get("/v1/tasks/" + round + "-order"),
        it -> it.body().path("why").asText().contains("sleep"));
  }

  private void storeSchedules() {
    call(put("/v1/schedules/@-tick", "{'when':'every 1m','task':{'kind':'stamp'}}"));
    call(
        put(
            "/v1/schedules/@-yearly",
            "{'when':'0 3 1 1 *','zone':'Europe/Berlin','missed':'none','overlap':'skip',"
                + "'task':{'kind':'echo','payload':'happy new year','retries':2}}"));
    recorder.add(named(get("/v1/schedules/@-tick")), "runs");
    recorder.add(named(get("/v1/schedules/@-yearly")), "runs");
  }

  private void storeDecisions() {
    propose("approved", ",'type':'deploy','voters':['ada']");
    vote("approved", "ada", true);
    client.await(get("/v1/decisions/" + round + "-approved"), it -> it.body().has("delivery"));
    propose("rejected", ",'voters':['ada','bob']");
    vote("rejected", "bob", false);
    JsonNode open = propose("open", ",'voters':['ada','bob']");
    vote("open", "ada", true);
    record(get("/v1/decisions/@-approved"), get("/v1/decisions/@-rejected"));
    recorder.add(named(get("/v1/decisions/@-open")), "status");
    recorder.addUntil(
        Instant.parse(open.path("deadline").asText()), named(get("/v1/decisions/@-open")));

    String signed =
        call(post("/v1/decisions", "{'body':'signed','protocol':'pbft'}")).path("id").asText();
    for (int peer = 0; peer < SampleMesh.PEERS; peer++) {
      mesh.client(peer).call(post("/v1/decisions/" + signed + "/votes", "{'approve':true}"));
    }
    record(get("/v1/decisions/" + signed));
  }

  private JsonNode propose(String id, String fields) {
    return call(
        post(
            "/v1/decisions",
            "{'id':'@-" + id + "','body':'ship it','deadline':'29d'" + fields + "}"));
  }

  private void vote(String id, String voter, boolean approves) {
    call(
        post(
            "/v1/decisions/@-" + id + "/votes",
            "{'voter':'%s','approve':%b}".formatted(voter, approves)));
  }

  private void storeTokens() {
    remember("token", call(post("/v1/tokens", "{'name':'@-reader','role':'read'}")), "token");
    remember("revoked-token", call(post("/v1/tokens", "{'name':'@-revoked'}")), "token");
    call(delete("/v1/tokens/@-revoked"));
    recorder.add(get("/v1/tokens"), "overlapEnds");
    recorder.addUntil(Instant.now().plus(Duration.ofDays(29)), get("/v1/tokens"));
  }

  private void storeSwarm() {
    Instant reservedUntil = Instant.now().plus(Duration.ofHours(23));
    call(tool("@", "ann", "swarm_init", "{'maxAgents':5}"));
    call(tool("@", "bob", "reserve_paths", "{'paths':['src/**'],'ttl':'23h'}"));
    call(tool("@", "ann", "send_message", "{'to':'bob','message':'please review'}"));
    call(tool("@", "ann", "neural_patterns", "{'action':'learn','operation':'@','outcome':'ok'}"));
    record(
        tool("@", "bob", "read_messages", "{}"),
        tool("@", "ann", "neural_patterns", "{'action':'analyze','operation':'@'}"));
    Request status = named(tool("@", "ann", "swarm_status", "{}"));
    recorder.add(status, "peers", "health", "notes", "reservations");
    recorder.addUntil(reservedUntil, status, "peers", "health", "notes");
  }

  private void storeApplicationState() {
    for (String plugins : List.of("replicated", "local")) {
      for (String message : List.of("one", "two", Diary.SNAPSHOT, "three")) {
        call(post("/diary/" + plugins + "/@", message));
      }
    }
    call(post("/notebook/raft", "@"));
    call(post("/notebook/pbft", "@"));
    record(get("/diary/replicated/@"), get("/notebook/pbft"));
  }

  private void submit(String id, String kind, String fields, String status) {
    call(post("/v1/tasks", "{'id':'@-%s','kind':'%s'%s}".formatted(id, kind, fields)));
    client.awaitTask(round + "-" + id, status);
  }

  private void recordTask(String id) {
    record(get("/v1/tasks/@-" + id));
  }

  private void record(Request... requests) {
    for (Request request : requests) {
      recorder.add(named(request));
    }
  }

  private String remember(String fact, JsonNode answer, String field) {
    String value = answer.required(field).asText();
    facts.put(round + "-" + fact, value);
    return value;
  }

  private JsonNode call(Request request) {
    return client.call(named(request));
  }

  private Request named(Request request) {
    return request.inRound(round);
  }
}
