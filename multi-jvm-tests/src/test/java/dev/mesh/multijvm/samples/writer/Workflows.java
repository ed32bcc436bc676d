package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Leaves a workflow in each state that the manual of 9199b788 describes. The handlers are in the
 * class {@code SampleWorkflows}, and {@code WorkflowChecks} brings each workflow to its end.
 */
final class Workflows extends RoundWriter {
  Workflows(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    super(client, recorder, facts, round, wakesAt);
  }

  void store() {
    storeWaits();
    storeFailures();
    storeChildren();
    storeLoops();
    storeCleanUps();
    storeSuccessors();
    storeLimits();
    storeGroups();
    storeWorkOutside();
  }

  private void storeWaits() {
    submit("inbox", "inbox", "");
    List.of("1", "2", "3", "4").forEach(value -> queue("inbox", "add", value));
    keepWaiting("inbox", GO);

    submit("race", "race", untilWaking());
    awaitStep("race", "first:decided");
    awaitWaiting("race", "sleeps");
    call(post("/v1/tasks/@-race/signals/loser", "too late"));

    submit("versions", "versions", "");
    keepWaiting("versions", GO);

    submit("parallel", "parallel", "");
    awaitStep("parallel", "quick");
  }

  private void storeFailures() {
    submit("retrying", "retrying", untilWaking());
    awaitWaiting("retrying", "the retry of a step");

    String backoff = ",'retries':9,'backoff':{'first':'%s','longest':'%<s'}";
    submit("attempts", "attempts", backoff.formatted(secondsLeft()));
    awaitWaiting("attempts", "it starts at");

    submit("catching", "catching", "");
    keepWaiting("catching", GO);

    submit("given-up", "attempts", "");
    submit("guardian", "guardian", "");
    submit("outdated", "outdated", "");
    List.of("given-up", "guardian:child", "guardian", "outdated").forEach(id -> keep(id, "failed"));
  }

  private void storeChildren() {
    for (String id : List.of("family", "family-to-cancel")) {
      submit(id, "family", "");
      keep(id + ":done", "completed");
      keepWaiting(id + ":attached", GO);
      keepWaiting(id + ":detached", GO);
      keepWaiting(id, ":attached' to end");
    }
  }

  /** Leaves workflows in their third life, with the open children of all three. */
  private void storeLoops() {
    for (String id : List.of("loop", "loop-to-cancel", "loop-to-continue")) {
      submit(id, "loop", ",'payload':'zero'");
      queue(id, "kept", "not taken");
      queue(id, "next", "one");
      queue(id, "next", "two");
      for (int life = 1; life <= 3; life++) {
        keepWaiting(id + ":attached-" + life, GO);
        keepWaiting(id + ":detached-" + life, GO);
      }
      keepWaiting(id, "the signal 'next'");
    }
  }

  private void storeCleanUps() {
    submit("cleaning", "booking", untilWaking());
    awaitWaiting("cleaning", GO);
    call(delete("/v1/tasks/@-cleaning"));
    awaitWaiting("cleaning:cleanup", "sleeps");
    keep("cleaning", "cancelled");

    submit("uncleaned", "@-booking", ",'payload':'PT0S'");
    awaitWaiting("uncleaned", GO);
    call(post("/v1/kinds/@-booking/pause", ""));
    call(delete("/v1/tasks/@-uncleaned"));
    keep("uncleaned:cleanup", "queued");

    submit("expiring", "booking", ",'payload':'PT0S','deadline':'" + wakesAt + "'");
    awaitWaiting("expiring", GO);
  }

  /** Leaves successors that have the outcomes of some predecessors, and wait for one more. */
  private void storeSuccessors() {
    submit("early", "stamp", "");
    submit("late", "gate", "");
    keep("early", "completed");
    keepWaiting("late", GO);
    submit("successor", "successor", ",'payload':'@-early @-late','after':['@-early','@-late']");
    String lenient = ",'payload':'@-given-up @-late','afterAny':['@-given-up','@-late']";
    submit("lenient", "successor", lenient);
    submit("strict", "successor", ",'payload':'@-given-up','after':['@-given-up']");
    keepWaiting("successor", "-late' to complete");
    keepWaiting("lenient", "-late' to end");
    keep("strict", "failed");
  }

  private void storeLimits() {
    String limit = ",'limit':{'key':'@-one','max':1}";
    submit("permit", "@-permit", limit);
    facts.put(round + "-permit-token", claim("@-permit"));
    submit("unhurried", "stamp", limit + ",'priority':-100");
    submit("urgent", "stamp", limit + ",'priority':100");
    awaitWaiting("unhurried", "at the same time");
    awaitWaiting("urgent", "at the same time");

    String rate = ",'limit':{'key':'@-rate','max':1,'per':'%s'}".formatted(secondsLeft());
    submit("rated-1", "stamp", rate);
    keep("rated-1", "completed");
    submit("rated-2", "stamp", rate);
    awaitWaiting("rated-2", "starts in");
  }

  private void storeGroups() {
    for (String group : List.of("batch", "batch-to-cancel")) {
      String field = ",'group':'@-" + group + "'";
      submit(group + "-ended", "stamp", field);
      submit(group + "-waiting", "gate", field);
      submit(group + "-blocked", "stamp", field + ",'afterAny':['@-late']");
      keep(group + "-ended", "completed");
      keepWaiting(group + "-waiting", GO);
      recorder.add(named(get("/v1/groups/@-" + group)));
    }
  }

  /** Leaves two workflows of an outside worker: one waits, and the worker holds the other. */
  private void storeWorkOutside() {
    String step = "{'token':%s,'steps':[{'name':'charge','value':'paid'}]%s}";
    submit("remote", "@-remote", "");
    String waitFor = ",'waitFor':['signal:go']";
    call(post("/v1/tasks/@-remote/result", step.formatted(claim("@-remote"), waitFor)));
    keepWaiting("remote", GO);

    submit("held", "@-held", "");
    String token = claim("@-held");
    facts.put(round + "-held-token", token);
    call(post("/v1/tasks/@-held/steps", step.formatted(token, "")));
  }
}
