package dev.mesh.multijvm.chaos.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.TestClient;

/**
 * Waiting tasks that are larger than the log that a leader holds in its heap. A peer that is away
 * while they are renewed needs a snapshot. Used by one thread.
 */
final class Backlog {
  private static final int TASKS = 240;
  private static final int PAYLOAD_BYTES = 100_000;

  private final Caller caller;
  private int generation;

  Backlog(SoakMesh mesh, long seed) {
    this.caller = new Caller(mesh, seed);
  }

  /** Checks the tasks, and replaces them with new ones. */
  void renew() {
    check();
    if (generation > 0) {
      caller.require("DELETE", "/v1/groups/" + group(), "");
    }
    generation++;
    for (int number = 0; number < TASKS; number++) {
      String task =
          TestClient.task(id(number), "later", payload(number))
              .put("group", group())
              .put("notBefore", "1d")
              .toString();
      caller.require("POST", "/v1/tasks", task);
    }
  }

  /** Checks that every task still waits, with its payload. */
  void check() {
    for (int number = 0; generation > 0 && number < TASKS; number++) {
      TestClient.Reply task = caller.insist("GET", "/v1/tasks/" + id(number), "");
      assertEquals("queued", task.body().path("status").asText(), id(number));
      assertEquals(payload(number), task.body().path("payload").asText(), id(number));
    }
  }

  private String group() {
    return "backlog-" + generation;
  }

  private String id(int number) {
    return group() + "-" + number;
  }

  /** Returns a text that compresses well, so that the backlog does not hide a leak on disk. */
  private String payload(int number) {
    return id(number).repeat(PAYLOAD_BYTES / id(number).length());
  }
}
