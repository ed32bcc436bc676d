package dev.mesh.multijvm.samples;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.samples.writer.SampleClient;
import java.time.Instant;
import java.util.List;

/**
 * Brings the workflows of one round of a sample to their ends, after their timers are due. The
 * writer's class {@code Workflows} has left them, and {@code SampleWorkflows} has their handlers.
 */
final class WorkflowChecks extends RoundChecks {
  private static final String GATE = "begun when written, now";

  WorkflowChecks(OpenedSample opened, SampleClient client, String round) {
    super(opened, client, round);
  }

  void finishesAll() {
    endsTheWaits();
    cancelsTheGroup();
    releasesTheSuccessors();
    goesOnAfterFailures();
    retriesTheFailedTasks();
    endsTheFamilies();
    endsTheLoop();
    cancelsTheEarlierChildren();
    cleansUp();
    passesThePermitsOn();
    servesTheOutsideWorker();
  }

  private void endsTheWaits() {
    queue("inbox", "add", "2");
    queue("inbox", "add", "4");
    queue("inbox", "add", "5");
    assertResultAfterGo("inbox", "1, 2, 3, 4, 5");
    assertResultAfterGo("race", "soon won: true, due won: true, now, too late");
    assertResultAfterGo("versions", "first: true, second: false, on when written, now");
    assertResult("parallel", "quick when written, slow when opened");
  }

  private void cancelsTheGroup() {
    JsonNode counts = call(delete("/v1/groups/@-batch-to-cancel"));
    assertEquals(1, counts.path("completed").asInt(), counts::toString);
    await("batch-to-cancel-waiting", "cancelled");
    await("batch-to-cancel-blocked", "cancelled");
  }

  private void releasesTheSuccessors() {
    assertResultAfterGo("late", GATE);
    assertResult("successor", "stamped when written, " + GATE);
    assertResult("lenient", "no result, " + GATE);

    assertResultAfterGo("batch-waiting", GATE);
    assertEquals(3, call(get("/v1/groups/@-batch?wait=60s")).path("completed").asInt());
  }

  private void goesOnAfterFailures() {
    assertResult("retrying", "begun when written, tried when opened");
    assertResult("attempts", "begun when written, tried when opened");
    assertResultAfterGo("catching", "caught broken when written, went-on when written, now");
  }

  private void retriesTheFailedTasks() {
    for (String id : List.of("given-up", "strict", "guardian:child", "guardian")) {
      call(post("/v1/tasks/@-" + id + "/retry", ""));
      assertResult(id, "begun when written, tried when opened");
    }
    call(post("/v1/tasks/@-outdated/retry", ""));
    assertResult("outdated", "begun when written, ended when opened");
  }

  private void endsTheFamilies() {
    assertResultAfterGo("family:attached", GATE);
    assertResult("family", "stamped when written, " + GATE);
    assertResultAfterGo("family:detached", GATE);

    call(delete("/v1/tasks/@-family-to-cancel"));
    await("family-to-cancel:attached", "cancelled");
    assertResultAfterGo("family-to-cancel:detached", GATE);
  }

  /** A repeated signal of an earlier life does not count, and one that was not taken is kept. */
  private void endsTheLoop() {
    assertResultAfterGo("loop:attached-1", GATE);
    queue("loop", "next", "one");
    queue("loop", "next", "three");
    queue("loop", "next", "end");
    assertResult("loop", "zero one two three end, not taken");
    assertResultAfterGo("loop:attached-2", GATE);
  }

  /** One of the two parents first continues as new once more, by the rules of this build. */
  private void cancelsTheEarlierChildren() {
    queue("loop-to-continue", "next", "three");
    await("loop-to-continue:attached-4", "queued");
    for (String parent : List.of("loop-to-cancel", "loop-to-continue")) {
      call(delete("/v1/tasks/@-" + parent));
      for (int life = 1; life <= 3; life++) {
        await(parent + ":attached-" + life, "cancelled");
        assertResultAfterGo(parent + ":detached-" + life, GATE);
      }
    }
    await("loop-to-continue:attached-4", "cancelled");
  }

  private void cleansUp() {
    String reserved = "reserved when written, ";
    assertResult("cleaning:cleanup", reserved + "warned when written, released when opened");

    call(post("/v1/kinds/@-booking/resume", ""));
    assertResult("uncleaned:cleanup", reserved + "warned when opened, released when opened");

    await("expiring", "expired");
    assertResult("expiring:cleanup", reserved + "warned when opened, released when opened");
  }

  private void passesThePermitsOn() {
    assertEquals("queued", call(get("/v1/tasks/@-urgent")).path("status").asText());
    report("permit", opened.fact(round + "-permit-token"));
    Instant urgentEnded = time(await("urgent", "completed"), "ended");
    assertFalse(time(await("unhurried", "completed"), "ended").isBefore(urgentEnded));
    assertResult("rated-2", "stamped when opened");
  }

  private static Instant time(JsonNode task, String field) {
    return Instant.parse(task.path(field).asText());
  }

  private void servesTheOutsideWorker() {
    String token = opened.fact(round + "-held-token");
    assertHasCharged(call(get("/v1/tasks/@-held/steps?from=0&token=" + token)));
    report("held", token);

    call(post("/v1/tasks/@-remote/signals/go", "now"));
    JsonNode claimed = call(post("/v1/work", "{'worker':'eve','kinds':['@-remote'],'wait':'30s'}"));
    assertHasCharged(claimed);
    report("remote", claimed.path(0).path("token").asText());
  }

  private static void assertHasCharged(JsonNode history) {
    assertTrue(history.findValuesAsText("value").contains("paid"), history::toString);
  }
}
