package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.tasks.spec.Serial;
import java.time.Instant;
import java.util.Optional;

/**
 * One time of a schedule, and its outcome.
 *
 * @param time in milliseconds since 1970
 * @param suffix the end of the task's id, after the time; usually empty
 * @param error why the ledger has refused the task; otherwise empty
 * @param key the key of the submitted task; otherwise empty
 */
public record Run(long time, String suffix, Outcome outcome, String error, String key) {
  /** The suffix of a run that a user has asked for. */
  public static final String MANUAL = ":manual";

  private static final int MAX_ERROR_CHARS = 300;

  /** The outcomes. Do not reorder the constants: they are stored by position. */
  public enum Outcome {
    /** The run has begun, and the ledger has not accepted its task yet. */
    PENDING,
    SUBMITTED,
    /** The task of an earlier run was still open. */
    SKIPPED,
    /** This time was left out, and so were the times up to the next run. */
    MISSED,
    REFUSED
  }

  public Run(long time, String suffix, Outcome outcome, String error) {
    this(time, suffix, outcome, error, "");
  }

  public static Run pending(long time, String suffix) {
    return new Run(time, suffix, Outcome.PENDING, "");
  }

  public Run with(Outcome value) {
    return new Run(time, suffix, value, "", key);
  }

  public Run withKey(Optional<String> name) {
    return new Run(time, suffix, outcome, error, name.orElse(""));
  }

  public Run refused(String why) {
    String brief = why.length() > MAX_ERROR_CHARS ? why.substring(0, MAX_ERROR_CHARS) + "..." : why;
    return new Run(time, suffix, Outcome.REFUSED, brief);
  }

  /** Returns the id of the run's task. The id makes it harmless to submit the task twice. */
  public String taskId(String schedule) {
    return (key.isEmpty() ? "" : key + Serial.MARK)
        + schedule
        + ":"
        + Instant.ofEpochMilli(time)
        + suffix;
  }

  /** Returns whether both records stand for the same run, whatever their outcomes. */
  public boolean matches(Run other) {
    return time == other.time && suffix.equals(other.suffix);
  }
}
