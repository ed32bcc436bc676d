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
 * Leaves tags, large values, streams, replies, votes and repairs in each state that the manual of
 * dc99c2f7 describes. The handlers are in {@code SampleTypedWorkflows}, and {@code
 * ConversationChecks} ends the work.
 */
final class Conversations extends RoundWriter {
  private static final Duration LONGEST_VOTE = Duration.ofDays(30);

  Conversations(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    super(client, recorder, facts, round, wakesAt);
  }

  void store() {
    storeTags();
    storeLargeValues();
    storeStreams();
    storeReplies();
    storeVotes();
    storeRepairs();
    start("pages", "pages", "all");
    client.await(task("pages"), it -> it.body().path("progress").asText().equals("saved"));
  }

  private void storeTags() {
    String tags = ",'payload':'none','tags':{'customer':'@','stage':'new','note':'größer = 🙂'}";
    submit("tagged", "tagged", tags);
    submit("tagged-ended", "stamp", tags);
    submit("tagged-failed", "broken", tags);
    keepWaiting("tagged", GO);
    keep("tagged-ended", "completed");
    keep("tagged-failed", "failed");
    for (String more : List.of("", "&tag=stage=new", "&tag=stage=waiting&withState=true")) {
      record("/v1/tasks?tag=customer=@" + more);
    }
  }

  private void storeLargeValues() {
    start("large", "large", "first");
    for (String word : List.of("taken", "untaken")) {
      call(post("/v1/tasks/@-large/signals/more?id=" + word, "'" + LargeText.of(word) + "'"));
    }
    keepWaiting("large", GO);
    recorder.addWhole(named(get("/v1/tasks/@-large/history")));

    submitStored("large-ended", "echo", LargeText.of("echoed"));
    keep("large-ended", "completed");
    submit(
        "large-heir",
        "successor",
        ",'payload':'@-large-ended','after':['@-large-ended','@-large']");
    keep("large-heir", "queued");
    submitStored("large-failed", "shrink", LargeText.of("kept"));
    keep("large-failed", "failed");
    submitStored("large-queued", "@-large", LargeText.of("queued"));
    keep("large-queued", "queued");

    submitStored("lookalike", "echo", "{'mesh.value':'%s-300000'}".formatted("0".repeat(64)));
    keep("lookalike", "completed");
    call(post("/v1/tasks/@-unused/values?kind=echo", LargeText.of("unused")));
  }

  private void submitStored(String id, String kind, String payload) {
    String path = "/v1/tasks/@-%s/values?kind=%s".formatted(id, kind);
    submit(id, kind, ",'payload':" + call(post(path, payload)));
  }

  private void storeStreams() {
    for (String next : List.of("end", "flood", "wait", "again", "fail", "hang")) {
      start("speaker-" + next, "speaker", next);
    }
    start("speaker-cancelled", "speaker", "wait");
    awaitWaiting("speaker-cancelled", GO);
    call(delete("/v1/tasks/@-speaker-cancelled"));
    client.awaitTask(round + "-speaker-cancelled:cleanup", "completed");
    keep("speaker-end", "completed");
    keep("speaker-flood", "completed");
    keepWaiting("speaker-wait", GO);
    keepWaiting("speaker-again", GO);
    keep("speaker-fail", "failed");
    client.await(stream("hang", 0), it -> it.body().path("last").asInt() == 2);
    for (String id : List.of("end", "flood", "wait", "again", "fail", "cancelled")) {
      recorder.add(stream(id, 0));
    }
    recorder.add(stream("flood", 81));

    start("speaker-reset", "speaker", "wait");
    awaitWaiting("speaker-reset", GO);
    call(post("/v1/tasks/@-speaker-reset/repairs", "{'action':'rerun','entry':'first'}"));
    client.await(stream("reset", 0), it -> it.body().path("last").asInt() == 3);
    keepWaiting("speaker-reset", GO);
    recorder.add(stream("reset", 0));
  }

  private Request stream(String id, int after) {
    return named(get("/v1/tasks/@-speaker-%s/stream?after=%d&wait=1ms".formatted(id, after)));
  }

  /** Leaves requests that are answered, taken or queued, and some that will get no reply. */
  private void storeReplies() {
    for (String id : List.of("desk", "desk-left", "desk-continued")) {
      String start = "{'task':{'kind':'desk','payload':'none'},'value':'\\'one\\''}";
      call(post("/v1/tasks/@-" + id + "/signals/ask/start?id=one", start));
      Request again = named(post("/v1/tasks/@-" + id + "/signals/ask?id=one&wait=60s", "'one'"));
      client.call(again).required("reply");
      recorder.add(again);
    }
    ask("desk", "hold");
    ask("desk", "queued");
    keepWaiting("desk", GO);
    ask("desk-left", "leave");
    keep("desk-left", "completed");
    ask("desk-continued", "again");
    ask("desk-continued", "hold");
    keepWaiting("desk-continued", GO);
  }

  private void ask(String id, String word) {
    call(post("/v1/tasks/@-%s/signals/ask?id=%s".formatted(id, word), "'" + word + "'"));
  }

  private void storeVotes() {
    vote(propose("approved", LONGEST_VOTE), true, "ada", "eve");
    vote(propose("rejected", LONGEST_VOTE), false, "ada", "bob");
    propose("expired", Duration.ofSeconds(1));
    for (String id : List.of("ballot-approved", "ballot-rejected", "ballot-expired")) {
      keepWaiting(id, GO);
      keep(id + ":vote", "completed");
      record("/v1/decisions/" + facts.get(round + "-" + id));
    }
    propose("cancelled", LONGEST_VOTE);
    call(delete("/v1/tasks/@-ballot-cancelled"));
    keep("ballot-cancelled:vote", "cancelled");

    vote(propose("due", Duration.between(Instant.now(), wakesAt)), true, "bob");
    Instant openUntil = Instant.now().plus(LONGEST_VOTE);
    for (String id : List.of("open", "to-cancel")) {
      String decision = propose(id, LONGEST_VOTE);
      vote(decision, true, "ada");
      recorder.add(get("/v1/decisions/" + decision), "status");
      recorder.addUntil(openUntil, get("/v1/decisions/" + decision));
    }
  }

  /** Starts a workflow with a vote, and returns the id of its decision. */
  private String propose(String name, Duration within) {
    String id = "ballot-" + name;
    start(id, "ballot", within.toString());
    String decision =
        client
            .await(task(id + ":vote"), it -> it.body().path("state").has("decision"))
            .body()
            .at("/state/decision")
            .asText();
    facts.put(round + "-" + id, decision);
    return decision;
  }

  private void vote(String decision, boolean approves, String... voters) {
    for (String voter : voters) {
      String vote = "{'voter':'%s','approve':%b}".formatted(voter, approves);
      call(post("/v1/decisions/" + decision + "/votes", vote));
    }
  }

  private void storeRepairs() {
    submit("repaired", "inbox", "");
    List.of("1", "2", "wrong", "3").forEach(value -> queue("repaired", "add", value));
    awaitWaiting("repaired", GO);
    String drop = "{'action':'dropSignal','entry':'signal:add:3','reason':'a typo'}";
    call(post("/v1/tasks/@-repaired/repairs", drop));
    keepWaiting("repaired", GO);

    call(post("/v1/tasks/@-speaker-wait/repairs", "{'action':'copy'}"));
    keepWaiting("speaker-wait:copy", GO);

    call(put("/v1/kinds/@-kept/retention", "{'retention':'3650d'}"));
    record("/v1/retentions");
  }
}
