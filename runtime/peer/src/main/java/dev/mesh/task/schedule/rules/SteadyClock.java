package dev.mesh.task.schedule.rules;

import java.util.OptionalLong;

/**
 * The time by which schedules run. When the wall clock jumps, this clock runs on as before, and
 * follows only once the new time has held for {@link #PROBATION_MILLIS}. So a clock that is wrong
 * for seconds changes nothing. A jump that undoes the previous one is followed at once.
 * Thread-safe.
 */
public final class SteadyClock {
  /** The clock must be read at least this often, so that it notices a jump. */
  public static final long READ_INTERVAL_MILLIS = 5_000;

  static final long PROBATION_MILLIS = 20_000;

  /** How long after a jump this clock follows at the latest. */
  static final long MAX_DELAY_MILLIS = PROBATION_MILLIS + 2 * READ_INTERVAL_MILLIS;

  /** The largest step of the wall clock that counts as a correction, not as a jump. */
  private static final long TOLERANCE_MILLIS = 5_000;

  /**
   * A reading of the clock.
   *
   * @param now in milliseconds since 1970
   * @param jumpedOver the times that the last jump has left out, if it went forward
   */
  public record Reading(long now, Span jumpedOver) {}

  // An offset is the wall clock minus the monotonic clock.
  private OptionalLong offset = OptionalLong.empty();
  private OptionalLong offsetBeforeJump = OptionalLong.empty();
  private OptionalLong offsetOnProbation = OptionalLong.empty();
  private long probationEndMillis;
  private Span jumpedOver = Span.EMPTY;

  public synchronized Reading read(long wallMillis, long monotonicMillis) {
    long seen = wallMillis - monotonicMillis;
    if (offset.isEmpty() || isNear(offset, seen)) {
      follow(seen);
    } else if (isNear(offsetBeforeJump, seen)) {
      offsetBeforeJump = OptionalLong.empty();
      jump(seen, monotonicMillis);
    } else if (!isNear(offsetOnProbation, seen)) {
      offsetOnProbation = OptionalLong.of(seen);
      probationEndMillis = monotonicMillis + PROBATION_MILLIS;
    } else if (monotonicMillis >= probationEndMillis) {
      offsetBeforeJump = offset;
      jump(seen, monotonicMillis);
    }
    return new Reading(monotonicMillis + offset.getAsLong(), jumpedOver);
  }

  private void jump(long to, long monotonicMillis) {
    long from = offset.getAsLong();
    // Times that were late at the jump belong to the span, too.
    jumpedOver =
        to > from
            ? new Span(monotonicMillis + from - DueTimes.GRACE_MILLIS, monotonicMillis + to)
            : Span.EMPTY;
    follow(to);
  }

  private void follow(long seen) {
    offset = OptionalLong.of(seen);
    offsetOnProbation = OptionalLong.empty();
  }

  private static boolean isNear(OptionalLong known, long seen) {
    return known.isPresent() && Math.abs(known.getAsLong() - seen) <= TOLERANCE_MILLIS;
  }
}
