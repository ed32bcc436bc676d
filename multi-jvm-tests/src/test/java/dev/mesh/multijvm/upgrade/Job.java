package dev.mesh.multijvm.upgrade;

import static dev.mesh.multijvm.samples.writer.Request.delete;
import static dev.mesh.multijvm.samples.writer.Request.get;
import static dev.mesh.multijvm.samples.writer.Request.post;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;

/**
 * One unit of a client's load: plain tasks, limits, successors, workflows with children and
 * signals, caught failures, and cancels. A job stays open between {@link #begin} and {@link
 * #finish}, so other builds and another feature level may finish it. Every call is repeated until
 * it is acknowledged.
 *
 * @param name the beginning of the ids of its tasks
 */
record Job(UpgradedMesh mesh, String name) {
  private static final List<String> LIMITED = List.of("limited-1", "limited-2", "limited-3");
  private static final String WORKED = "first second";

  /** So large that a task has a second row for it, and that successors share it from level 2 on. */
  private static final String LARGE = "large".repeat(500);

  private static final String LARGE_PAYLOAD = ",'payload':'" + LARGE + "'";

  void begin() {
    submit("plain", "echo", LARGE_PAYLOAD);
    LIMITED.forEach(task -> submit(task, "work", ",'limit':{'key':'shared','max':1}"));
    submit("rated", "work", ",'limit':{'key':'rate','max':5,'per':'200ms'}");
    submit("family", "family", LARGE_PAYLOAD);
    submit("successor", "successor", ",'payload':'@-plain','after':['@-plain','@-family']");
    submit("abandoned", "family", "");
    submit("orphan", "echo", ",'after':['@-abandoned']");
    submit("declined", "declined", "");
    submit("lenient", "work", ",'afterAny':['@-declined','@-abandoned']");
    submit("member-1", "gate", ",'group':'@'" + LARGE_PAYLOAD);
    submit("member-2", "work", ",'group':'@','after':['@-family']");
    submit("fallback", "fallback", "");
    submit("loop", "loop", "");
    queue("a");
    queue("b");
    for (String task :
        List.of("family:gate", "abandoned:gate", "member-1", "fallback", "loop:child-2")) {
      mesh.awaitWaiting(id(task), "the signal 'go'");
    }
  }

  /** Sends the signals and the cancels, and checks the end of each task. */
  void finish() {
    mesh.call(delete("/v1/groups/" + name));
    mesh.awaitTask(id("member-2"), "cancelled");
    mesh.call(post("/v1/tasks/" + id("family:gate") + "/signals/go", "approved"));
    mesh.call(post("/v1/tasks/" + id("fallback") + "/signals/go", "paid"));
    cancel("abandoned");
    queue("b");
    queue("c");
    mesh.awaitWaiting(id("loop:child-3"), "the signal 'go'");
    assertEquals("abc", mesh.call(get("/v1/tasks/" + id("loop"))).path("state").asText());
    cancel("loop");
    check();
  }

  /** Checks that each task of a finished job has come to its end. */
  void check() {
    mesh.assertResult(id("plain"), LARGE);
    LIMITED.forEach(task -> mesh.assertResult(id(task), WORKED));
    mesh.assertResult(id("rated"), WORKED);
    mesh.assertResult(id("family"), WORKED + " approved last");
    mesh.assertResult(id("successor"), "after " + LARGE);
    mesh.assertResult(id("fallback"), "ada NOT_COMPLETED 500");
    mesh.awaitTask(id("declined"), "failed");
    mesh.awaitTask(id("orphan"), "failed");
    mesh.assertResult(id("lenient"), WORKED);
    for (int life = 0; life <= 3; life++) {
      mesh.awaitTask(id("loop:child-" + life), "cancelled");
    }
    for (String task : List.of("member-1", "abandoned:gate", "loop:child-2")) {
      mesh.assertResult(id(task) + ":cleanup", "release");
    }
  }

  private void submit(String task, String kind, String fields) {
    mesh.submit(id(task), kind, fields.replace("@", name));
  }

  private void queue(String value) {
    mesh.call(post("/v1/tasks/%s/signals/next?id=%s".formatted(id("loop"), value), value));
  }

  /** Cancels a task. A repeated cancel may be refused, so only the task's status counts. */
  private void cancel(String task) {
    mesh.repeat(delete("/v1/tasks/" + id(task)));
    mesh.awaitTask(id(task), "cancelled");
  }

  private String id(String task) {
    return name + "-" + task;
  }
}
