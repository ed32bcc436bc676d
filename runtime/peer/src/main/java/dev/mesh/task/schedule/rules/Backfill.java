package dev.mesh.task.schedule.rules;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TasksException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A request to run the past times of a schedule, with both ends included. Its runs have the ids of
 * scheduled runs, so the ledger drops repeats, and the schedule stores nothing.
 */
public record Backfill(String name, Instant from, Instant to, boolean allowsOverlap) {
  static final int MAX_RUNS = 1_000;

  /**
   * Returns the runs, oldest first. Times in the future are left to the schedule.
   *
   * @param nextMillis the schedule's next time
   * @throws TasksException if the request is refused
   */
  public List<Run> runs(Definition definition, long nextMillis, Instant now) {
    Instant last = to.isBefore(now) ? to : now;
    if (from.isBefore(Instant.EPOCH) || from.isAfter(last)) {
      throw new InvalidTaskException(
          "a backfill cannot run from %s to %s; begin after 1969, in the past, and not after the end"
              .formatted(from, to));
    } else if (definition.skipsOverlap() && !allowsOverlap) {
      throw new TasksException(
          TasksException.Code.CONFLICT,
          "schedule '%s' skips overlapping runs, but a backfill submits all its tasks at once; allow the overlap for this backfill"
              .formatted(name));
    }
    Times times = definition.timesThrough(nextMillis);
    List<Run> runs = new ArrayList<>();
    long first = times.after(from.minusNanos(1).toEpochMilli());
    for (long time = first; time <= last.toEpochMilli(); time = times.after(time)) {
      if (runs.size() == MAX_RUNS) {
        throw new InvalidTaskException(
            "schedule '%s' has more than %d times from %s to %s; end this backfill before %s, and begin another there"
                .formatted(name, MAX_RUNS, from, last, Instant.ofEpochMilli(time)));
      }
      runs.add(Run.pending(time, ""));
    }
    return runs;
  }
}
