package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.LargeText;
import dev.mesh.multijvm.samples.writer.Request;
import dev.mesh.multijvm.samples.writer.SampleClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Ends the work that the writer's class {@code Conversations} has left in one round. */
final class ConversationChecks extends RoundChecks {
  private static final String FIRST = "first when written";
  private static final String SECOND = "second when opened";

  ConversationChecks(OpenedSample opened, SampleClient client, String round) {
    super(opened, client, round);
  }

  void finishesAll() {
    movesTheTags();
    readsTheLargeValues();
    goesOnWithTheStreams();
    replies();
    endsTheVotes();
    endsTheOpenVotes();
    queue("repaired", "add", "4");
    queue("repaired", "add", "5");
    assertResultAfterGo("repaired", "1, 2, 3, 4, 5");
    assertText("pages", FIRST + ", " + SECOND);
  }

  private void movesTheTags() {
    go("tagged");
    assertText("tagged", "done");
    assertTagged("waiting", "tagged:enlarge");
    assertTagged("done", "tagged", "tagged:enlarge.2");
  }

  private void assertTagged(String stage, String... ids) {
    assertEquals(
        Stream.of(ids).map(id -> round + "-" + id).toList(),
        call(get("/v1/tasks?tag=customer=@&tag=stage=" + stage)).findValuesAsText("id"));
  }

  private void readsTheLargeValues() {
    go("large");
    assertText("large", "continued, step when written, child, taken, untaken");
    assertEquals(
        "echoed", LargeText.wordOf(await("large-heir", "completed").path("result").asText()));
    call(post("/v1/tasks/@-large-failed/retry", ""));
    assertText("large-failed", "kept when opened");
    JsonNode claimed = claim("@-large");
    assertEquals("queued", LargeText.wordOf(claimed.path("payload").asText()));
    report("large-queued", claimed.path("token").asText());
  }

  private void goesOnWithTheStreams() {
    for (String id : List.of("wait", "wait:copy", "reset")) {
      go("speaker-" + id);
      assertShown(id, FIRST, SECOND);
    }
    go("speaker-again");
    assertShown("again", FIRST, FIRST, SECOND);
    call(post("/v1/tasks/@-speaker-fail/retry", ""));
    assertShown("fail", FIRST, SECOND);
    assertShown("hang", FIRST, SECOND);
  }

  /** Compares the chunks that no reset has withdrawn. */
  private void assertShown(String id, String... expected) {
    assertText("speaker-" + id, "said");
    List<JsonNode> shown = new ArrayList<>();
    for (JsonNode event :
        call(get("/v1/tasks/@-speaker-" + id + "/stream?wait=1s")).path("events")) {
      if (event.path("type").asText().equals("chunk")) {
        shown.add(event);
      } else {
        shown.removeIf(it ->
            it.path("step").equals(event.path("step"))
                && it.path("number").asLong() >= event.path("from").asLong());
      }
    }
    assertEquals(
        List.of(expected), shown.stream().map(it -> it.path("text").asText()).toList(), id);
  }

  private void replies() {
    go("desk");
    assertReply("desk", "hold", "written");
    assertReply("desk", "queued", "opened");
    assertReply("desk", "one", "written");
    assertRefused(409, ask("desk-left", "leave"));
    assertRefused(410, ask("desk-continued", "again"));
    go("desk-continued");
    assertReply("desk-continued", "hold", "written");
    for (String id : List.of("desk", "desk-continued")) {
      assertRefused(409, ask(id, "leave"));
      assertText(id, "leave when opened");
    }
  }

  private void assertReply(String id, String word, String phase) {
    assertEquals(
        "\"%s when %s\"".formatted(word, phase), call(ask(id, word)).path("reply").asText());
  }

  private static Request ask(String id, String word) {
    return post("/v1/tasks/@-%s/signals/ask?id=%s&wait=60s".formatted(id, word), "'" + word + "'");
  }

  private void endsTheVotes() {
    assertVerdict("approved", "APPROVED {ada=true, eve=true}");
    assertVerdict("rejected", "REJECTED {ada=false, bob=false}");
    assertVerdict("expired", "EXPIRED {}");
    assertVerdict("due", "EXPIRED {bob=true}");
    awaitExpiry("cancelled");
  }

  /** A vote lasts 30 days at most, so these have expired in all but new samples. */
  private void endsTheOpenVotes() {
    Request vote = post(decision("open") + "/votes", "{'voter':'eve','approve':true}");
    if (client.await(vote, it -> it.status() == 200 || it.status() == 409).status() == 200) {
      assertVerdict("open", "APPROVED {ada=true, eve=true}");
    } else {
      Instant deadline = Instant.parse(call(get(decision("open"))).path("deadline").asText());
      assertTrue(Instant.now().isAfter(deadline));
      assertVerdict("open", "EXPIRED {ada=true}");
    }
    call(delete("/v1/tasks/@-ballot-to-cancel"));
    awaitExpiry("to-cancel");
  }

  private void assertVerdict(String name, String expected) {
    go("ballot-" + name);
    assertText("ballot-" + name, expected);
  }

  private void awaitExpiry(String name) {
    client.await(get(decision(name)), it -> it.body().path("status").asText().equals("expired"));
  }

  private String decision(String name) {
    return "/v1/decisions/" + opened.fact(round + "-ballot-" + name);
  }
}
