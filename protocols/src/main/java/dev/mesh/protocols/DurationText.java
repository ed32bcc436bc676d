package dev.mesh.protocols;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses durations such as {@code 500ms}, {@code 1.5s}, {@code 1m30s} and {@code PT5S}. Every field
 * and flag that has a duration is read here. A part of a millisecond is rounded up.
 */
public final class DurationText {
  private static final Map<String, Duration> UNITS =
      Map.of(
          "ms", Duration.ofMillis(1),
          "s", Duration.ofSeconds(1),
          "m", Duration.ofMinutes(1),
          "h", Duration.ofHours(1),
          "d", Duration.ofDays(1));
  private static final Pattern PART = Pattern.compile("([0-9]{1,19}(?:\\.[0-9]{1,9})?)(ms|[smhd])");

  /** So many digits overflow with no unit. */
  private static final int MAX_PLAIN_DIGITS = 9;

  private DurationText() {}

  /** Returns the duration; empty if {@code text} is not a duration, is negative or overflows. */
  public static Optional<Duration> parse(String text) {
    Optional<Duration> usual = wholeUnits(text);
    if (usual.isPresent()) {
      return usual;
    }
    try {
      return sumOfParts(text)
          .or(() -> Optional.of(Duration.parse(text.toUpperCase(Locale.ROOT))))
          .filter(duration -> !duration.isNegative());
    } catch (DateTimeParseException | ArithmeticException e) {
      return Optional.empty();
    }
  }

  /** Reads the usual form, such as {@code 30s}, without the cost of a pattern. */
  private static Optional<Duration> wholeUnits(String text) {
    int digits = 0;
    while (digits < text.length() && text.charAt(digits) >= '0' && text.charAt(digits) <= '9') {
      digits++;
    }
    Duration unit = UNITS.get(text.substring(digits));
    return unit == null || digits == 0 || digits > MAX_PLAIN_DIGITS
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(Long.parseLong(text, 0, digits, 10) * unit.toMillis()));
  }

  /** Reads the parts in a loop. A regular expression that repeats a group needs stack for each. */
  private static Optional<Duration> sumOfParts(String text) {
    Matcher part = PART.matcher(text);
    Duration sum = Duration.ZERO;
    while (part.lookingAt()) {
      BigDecimal unit = BigDecimal.valueOf(UNITS.get(part.group(2)).toMillis());
      BigDecimal millis = new BigDecimal(part.group(1)).multiply(unit);
      sum = sum.plusMillis(millis.setScale(0, RoundingMode.CEILING).longValueExact());
      if (part.end() == text.length()) {
        return Optional.of(sum);
      }
      part.region(part.end(), text.length());
    }
    return Optional.empty();
  }
}
