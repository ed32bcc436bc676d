package dev.mesh.task.schedule.rules;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import dev.mesh.task.InvalidTaskException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * A cron expression with five fields. The library cron-utils finds its local times. This class adds
 * the spellings that the library refuses, and the rules for changes of the clocks. Immutable.
 */
final class CronExpression {
  private static final int FIELDS = 5;
  private static final int MINUTE = 0;
  private static final int HOUR = 1;
  private static final int DAY_OF_WEEK = 4;

  private static final Map<String, String> NICKNAMES =
      Map.of(
          "@HOURLY", "0 * * * *",
          "@DAILY", "0 0 * * *",
          "@MIDNIGHT", "0 0 * * *",
          "@WEEKLY", "0 0 * * 0",
          "@MONTHLY", "0 0 1 * *",
          "@YEARLY", "0 0 1 1 *",
          "@ANNUALLY", "0 0 1 1 *");
  private static final Set<String> EVERY_HOUR = Set.of("*", "*/1", "0-23");
  private static final Pattern SPACE = Pattern.compile("\\s+");
  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

  /** Parsing is slow, and schedules share few expressions. A full cache starts again. */
  private static final Map<String, CronExpression> PARSED = new ConcurrentHashMap<>();

  private static final int MAX_PARSED = 2_000;

  private final ExecutionTime localTimes;
  private final boolean runsEveryHour;

  private CronExpression(String[] fields) {
    this.localTimes = ExecutionTime.forCron(PARSER.parse(String.join(" ", fields)));
    this.runsEveryHour = EVERY_HOUR.contains(fields[HOUR]);
  }

  /**
   * Parses an expression.
   *
   * @throws InvalidTaskException if {@code when} is none
   */
  static CronExpression parse(String when) {
    if (PARSED.size() >= MAX_PARSED) {
      PARSED.clear();
    }
    try {
      return PARSED.computeIfAbsent(when, text -> new CronExpression(fieldsOf(text)));
    } catch (IllegalArgumentException e) {
      throw new InvalidTaskException(
          "'%s' is no cron expression like '0 3 * * *' or '@daily', and no interval like 'every 5m': %s"
              .formatted(when, e.getMessage()));
    }
  }

  /** Returns the fields in spellings that the library knows. */
  private static String[] fieldsOf(String when) {
    String text = when.strip().toUpperCase(Locale.ROOT);
    String[] fields = SPACE.split(NICKNAMES.getOrDefault(text, text), -1);
    if (fields.length == FIELDS) {
      fields[MINUTE] = withoutWholeStep(fields[MINUTE], 60);
      fields[HOUR] = withoutWholeStep(fields[HOUR], 24);
      // The library reads SUN as 7, which can only end a range.
      fields[DAY_OF_WEEK] = fields[DAY_OF_WEEK].replaceAll("SUN-(?!SUN|7)", "0-");
    }
    return fields;
  }

  /** Replaces each range whose step is the size of the whole field by its only value. */
  private static String withoutWholeStep(String field, int size) {
    return field
        .replaceAll("\\*/" + size + "\\b", "0")
        .replaceAll("\\b(\\d+)(-\\d+)?/" + size + "\\b", "$1");
  }

  /**
   * Returns the first time after {@code time}. A local time that the clocks skip runs right after
   * the jump. A local time that comes twice runs once, unless the expression runs in every hour.
   */
  Optional<Instant> after(Instant time, ZoneId zone) {
    LocalDateTime start = LocalDateTime.ofInstant(time, zone);
    Optional<LocalDateTime> local = localAfter(start);
    while (local.isPresent() && !firstInstantOf(local.get(), zone).isAfter(time)) {
      local = localAfter(local.get());
    }
    Optional<Instant> once = local.map(found -> firstInstantOf(found, zone));
    ZoneOffsetTransition setBack = zone.getRules().getTransition(start);
    if (setBack == null || !runsEveryHour) {
      return once;
    }
    return once.filter(found -> found.isBefore(setBack.getInstant()))
        .or(() -> inRepeatedHourAfter(time, setBack))
        .or(() -> once);
  }

  private Optional<Instant> inRepeatedHourAfter(Instant time, ZoneOffsetTransition setBack) {
    ZoneOffset offset = setBack.getOffsetAfter();
    LocalDateTime start =
        time.isBefore(setBack.getInstant())
            ? setBack.getDateTimeAfter().minusSeconds(1)
            : LocalDateTime.ofInstant(time, offset);
    return localAfter(start)
        .filter(local -> local.isBefore(setBack.getDateTimeBefore()))
        .map(local -> local.toInstant(offset));
  }

  private static Instant firstInstantOf(LocalDateTime local, ZoneId zone) {
    ZoneOffsetTransition change = zone.getRules().getTransition(local);
    return change != null && change.isGap() ? change.getInstant() : local.atZone(zone).toInstant();
  }

  private Optional<LocalDateTime> localAfter(LocalDateTime time) {
    return localTimes
        .nextExecution(time.truncatedTo(ChronoUnit.MINUTES).atZone(ZoneOffset.UTC))
        .map(ZonedDateTime::toLocalDateTime);
  }
}
