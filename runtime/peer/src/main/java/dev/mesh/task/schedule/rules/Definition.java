package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.Bytes;
import java.time.ZoneId;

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

  /** Returns about how many bytes the stored form takes. */
  public int size() {
    return when.length() + zone.length() + job.length();
  }

  boolean hasTimesOf(Definition other) {
    return when.equals(other.when) && zone.equals(other.zone);
  }
}
