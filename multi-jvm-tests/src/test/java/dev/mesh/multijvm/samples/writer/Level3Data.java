package dev.mesh.multijvm.samples.writer;

import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * Leaves the data of feature level 3 that the other writers do not cause by themselves: headers, a
 * long history with fingerprints and classes, earlier tasks, a signal for a next task, a scoped
 * token and a pass. {@code Level3Checks} ends the work.
 */
final class Level3Data extends RoundWriter {
  Level3Data(
      SampleClient client,
      Recorder recorder,
      Map<String, String> facts,
      String round,
      Instant wakesAt) {
    super(client, recorder, facts, round, wakesAt);
  }

  void store() {
    submit("rows", "rows", ",'payload':'none','taskHeaders':{'customer':'größer'}");
    keepWaiting("rows", GO);
    recorder.addWhole(named(get("/v1/tasks/@-rows/history")));
    storeChain();
    record("/v1/serial-keys?prefix=@-idle");
    call(
        post("/v1/tokens", "{'name':'@-team','role':'work','team':'billing','mayStart':['echo']}"));
    String pass =
        call(post("/v1/tasks/@-speaker-end/passes", "{'ttl':'30d'}")).required("path").asText();
    recorder.addUntil(Instant.now().plus(Duration.ofDays(29)), get(pass + "?wait=1ms"));
  }

  /** Leaves an earlier task, and an open one with a signal that it will not take. */
  private void storeChain() {
    signalOrStart("one");
    call(post("/v1/tasks/@-chain/signals/go", "now"));
    client.awaitTask(round + "-chain", "completed");
    signalOrStart("two");
    signalOrStart("three");
    keepWaiting("chain", GO);
    record("/v1/tasks?kind=once");
  }

  private void signalOrStart(String word) {
    call(
        post(
            "/v1/tasks/@-chain/signals/word/start?id=" + word,
            "{'task':{'kind':'once','payload':'none'},'value':'\\'%s\\''}".formatted(word)));
  }
}
