package dev.mesh.task.schedule.rules;

import dev.mesh.protocols.DurationText;
import dev.mesh.task.InvalidTaskException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Optional;
import java.util.function.Function;

/** The times at which a schedule runs, given by a cron expression or an interval. Immutable. */
public final class Times {
  /** Stands for a time that does not come. */
  public static final long NEVER = Long.MAX_VALUE;

  static final String EVERY = "every ";
  private static final Duration SHORTEST = Duration.ofSeconds(1);
  private static final Duration LONGEST = Duration.ofMillis(Long.MAX_VALUE);

  /** The latest time that a task can have. */
  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

  /** Returns the first scheduled time after a given instant. */
  private final Function<Instant, Optional<Instant>> next;

  private Times(Function<Instant, Optional<Instant>> next) {
    this.next = next;
  }

  /**
   * Parses a cron expression with five fields, or an interval like {@code every 5m}.
   *
   * @throws InvalidTaskException if {@code when} is neither
   */
  public static Times parse(String when, ZoneId zone) {
    if (when.startsWith(EVERY)) {
      return every(interval(when), zone);
    }
    CronExpression cron = CronExpression.parse(when);
    return new Times(time -> cron.after(time, zone));
  }

  private static Duration interval(String when) {
    return DurationText.parse(when.substring(EVERY.length()))
        .filter(interval -> interval.compareTo(SHORTEST) >= 0)
        .filter(interval -> interval.compareTo(LONGEST) <= 0)
        .orElseThrow(() ->
            new InvalidTaskException(
                "'%s' is no interval; write it like 'every 5m', from 1s".formatted(when)));
  }

  /** Counts from the start of 1970: whole days by the zone's calendar, other intervals in UTC. */
  private static Times every(Duration interval, ZoneId zone) {
    long days = interval.toDays();
    long millis = interval.toMillis();
    return new Times(time ->
        Optional.of(
            interval.equals(Duration.ofDays(days))
                ? midnightAfter(time, days, zone)
                : Instant.ofEpochMilli(multipleAfter(time.toEpochMilli(), millis))));
  }

  private static Instant midnightAfter(Instant time, long days, ZoneId zone) {
    long day = multipleAfter(LocalDate.ofInstant(time, zone).toEpochDay(), days);
    Instant midnight = LocalDate.ofEpochDay(day).atStartOfDay(zone).toInstant();
    // Some zones have set their clocks back across midnight.
    return midnight.isAfter(time)
        ? midnight
        : LocalDate.ofEpochDay(day + days).atStartOfDay(zone).toInstant();
  }

  private static long multipleAfter(long value, long step) {
    return Math.floorDiv(value, step) * step + step;
  }

  /** Returns the first time after {@code time}; empty if there is none before the year 10000. */
  public Optional<Instant> after(Instant time) {
    return next.apply(time).filter(found -> !found.isAfter(LATEST));
  }

  /** Returns the first time after {@code millis}, or {@link #NEVER}. */
  public long after(long millis) {
    return after(Instant.ofEpochMilli(millis)).map(Instant::toEpochMilli).orElse(NEVER);
  }

  boolean includes(long millis) {
    return millis != NEVER && after(millis - 1) == millis;
  }

  /**
   * Returns the latest scheduled time up to {@code limit}, by bisection.
   *
   * @param due a scheduled time that is not after {@code limit}
   */
  long latest(long due, long limit) {
    long latest = due;
    long noneAfter = limit;
    for (long later = after(latest); later <= limit; later = after(latest)) {
      long middle = later + (noneAfter - later) / 2;
      long afterMiddle = after(middle);
      if (afterMiddle <= limit) {
        latest = afterMiddle;
      } else {
        latest = later;
        noneAfter = middle;
      }
    }
    return latest;
  }
}
