package dev.mesh.task.schedule;

import dev.mesh.persistence.serialization.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import java.time.Instant;
import java.util.Optional;

/**
 * One link in the chain of tasks that runs a schedule: a task that waits in the ledger until the
 * next scheduled time.
 *
 * @param chain the number of the chain that this link belongs to
 * @param latest the id of the latest task that the schedule has made
 */
record Link(String schedule, long chain, Instant time, Optional<String> latest) {
  /**
   * A link must survive temporary failures: if a link failed permanently, the schedule would stop.
   */
  private static final int RETRIES = Task.MAX_RETRIES;

  /**
   * Returns the task. Its id names the chain and the time, so there is only one task for each
   * scheduled time.
   */
  Task task() {
    return Task.of(ScheduleKind.NAME, this)
        .id(idPrefix(schedule, chain) + time)
        .notBefore(time)
        .retries(RETRIES);
  }

  /** Returns the beginning of the ids of all tasks in a chain. */
  static String idPrefix(String schedule, long chain) {
    return "schedule:" + schedule + ":" + chain + ":";
  }

  static Link read(byte[] payload) {
    return JsonValues.read(Bytes.wrap(payload), Link.class);
  }

  Link next(Instant next, Optional<String> made) {
    return new Link(schedule, chain, next, made.or(this::latest));
  }
}
