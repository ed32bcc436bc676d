package dev.mesh.task.schedule;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import dev.mesh.protocols.DurationText;
import dev.mesh.task.InvalidTaskException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.function.Function;

/** The times at which a schedule runs, given by a cron expression or an interval. Immutable. */
final class Times {
  private static final String EVERY = "every ";
  private static final Duration SHORTEST = Duration.ofSeconds(1);
  private static final Duration LONGEST = Duration.ofMillis(Long.MAX_VALUE);

  /** Returns the first scheduled time after a given instant. */
  private final Function<Instant, Optional<Instant>> next;

  /**
   * Returns a scheduled time at or shortly before a given instant, but not necessarily the latest
   * such time.
   */
  private final Function<Instant, Optional<Instant>> before;

  private Times(
      Function<Instant, Optional<Instant>> next, Function<Instant, Optional<Instant>> before) {
    this.next = next;
    this.before = before;
  }

  /**
   * Parses a cron expression with five fields, or an interval like {@code every 5m}.
   *
   * @throws InvalidTaskException if {@code when} is neither
   */
  static Times parse(String when, ZoneId zone) {
    return when.startsWith(EVERY) ? every(when) : cron(when, zone);
  }

  private static Times every(String when) {
    long millis =
        DurationText.parse(when.substring(EVERY.length()))
            .filter(interval -> interval.compareTo(SHORTEST) >= 0)
            .filter(interval -> interval.compareTo(LONGEST) <= 0)
            .orElseThrow(
                () ->
                    new InvalidTaskException(
                        "'%s' is no interval; write it like 'every 5m', from 1s".formatted(when)))
            .toMillis();
    Function<Instant, Instant> before =
        time -> Instant.ofEpochMilli(Math.floorDiv(time.toEpochMilli(), millis) * millis);
    return new Times(
        time -> Optional.of(before.apply(time).plusMillis(millis)),
        time -> Optional.of(before.apply(time)));
  }

  private static Times cron(String when, ZoneId zone) {
    ExecutionTime times;
    try {
      CronParser parser =
          new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));
      times = ExecutionTime.forCron(parser.parse(when));
    } catch (IllegalArgumentException e) {
      throw new InvalidTaskException(
          "'%s' is no cron expression like '0 3 * * *', and no interval like 'every 5m': %s"
              .formatted(when, e.getMessage()));
    }
    return new Times(
        time -> times.nextExecution(time.atZone(zone)).map(ZonedDateTime::toInstant),
        time -> times.lastExecution(time.atZone(zone)).map(ZonedDateTime::toInstant));
  }

  /** Returns the first time after {@code time}; empty if there is none. */
  Optional<Instant> after(Instant time) {
    return next.apply(time);
  }

  /**
   * Returns the latest scheduled time up to {@code now}.
   *
   * @param due a scheduled time that is not after {@code now}
   */
  Instant latest(Instant due, Instant now) {
    Instant latest = before.apply(now).filter(time -> time.isAfter(due)).orElse(due);
    for (Optional<Instant> later = after(latest);
        later.isPresent() && !later.get().isAfter(now);
        later = after(latest)) {
      latest = later.get();
    }
    return latest;
  }
}
