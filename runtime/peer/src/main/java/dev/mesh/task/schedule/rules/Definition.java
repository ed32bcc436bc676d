package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.Bytes;
import java.time.ZoneId;
import java.time.ZoneOffset;

/**
 * A schedule as its user has put it.
 *
 * @param skipsOverlap whether a run is skipped while the task of the run before is open
 * @param job the template of the schedule's tasks, which the rules do not read
 */
public record Definition(String when, String zone, Missed missed, boolean skipsOverlap, Bytes job) {

  /** Which missed times run. Do not reorder the constants: they are stored by position. */
  public enum Missed {
    LATEST,
    ALL,
    NONE
  }

  public Times times() {
    return Times.parse(when, ZoneId.of(zone));
  }

  /**
   * Returns the times of a stored schedule. 0.2 counted whole days in UTC, whatever the zone. A
   * schedule whose next time is such a time keeps these times, because a step to the zone's
   * midnight would add or lose a run.
   */
  Times timesThrough(long nextMillis) {
    Times times = times();
    if (!when.startsWith(Times.EVERY) || times.includes(nextMillis)) {
      return times;
    }
    Times inUtc = Times.parse(when, ZoneOffset.UTC);
    return inUtc.includes(nextMillis) ? inUtc : times;
  }

  /** Returns about how many bytes the stored form takes. */
  public int size() {
    return when.length() + zone.length() + job.length();
  }

  boolean hasTimesOf(Definition other) {
    return when.equals(other.when) && zone.equals(other.zone);
  }
}
