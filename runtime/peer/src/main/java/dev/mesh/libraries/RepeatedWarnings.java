package dev.mesh.libraries;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;

/**
 * Keeps a warning that repeats from flooding the log. Warnings are of one kind if they differ only
 * in their numbers. In each {@link #PERIOD}, a text is logged once, and a kind at most {@value
 * #MAX_TEXTS} times. The first line of the next period has the number of those that were left out.
 * Remembers the last {@value #MAX_KINDS} kinds. Thread-safe.
 */
public final class RepeatedWarnings {
  static final Duration PERIOD = Duration.ofMinutes(1);
  static final int MAX_TEXTS = 10;
  static final int MAX_KINDS = 256;

  /** Only the beginning of a longer text is compared and remembered. */
  private static final int MAX_COMPARED = 500;

  private static final Pattern NUMBER = Pattern.compile("\\d+");
  private static final String COUNTED = " more like this since the last one)";

  /** The current period of one kind. */
  private static final class Period {
    private final long startNanos;
    private final Set<String> logged = new HashSet<>();
    private long leftOut;

    Period(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  private final LongSupplier nanoTime;
  private final Map<String, Period> kinds = new LinkedHashMap<>(16, 0.75f, true);

  public RepeatedWarnings() {
    this(System::nanoTime);
  }

  RepeatedWarnings(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Logs a warning, unless it is a repetition. */
  public void log(Logger log, String text) {
    admit(text).ifPresent(line -> log.warn("{}", line));
  }

  /** Returns the line to log for a warning; empty if it is only counted. */
  public synchronized Optional<String> admit(String text) {
    if (text.endsWith(COUNTED)) {
      return Optional.of(text); // this line was admitted before
    }
    long nowNanos = nanoTime.getAsLong();
    String compared = text.substring(0, Math.min(text.length(), MAX_COMPARED));
    String kind = NUMBER.matcher(compared).replaceAll("0");
    Period period = kinds.get(kind);
    if (period == null || nowNanos - period.startNanos >= PERIOD.toNanos()) {
      begin(kind, nowNanos).logged.add(compared);
      long leftOut = period == null ? 0 : period.leftOut;
      return Optional.of(leftOut == 0 ? text : text + " (and " + leftOut + COUNTED);
    }
    if (period.logged.size() < MAX_TEXTS && period.logged.add(compared)) {
      return Optional.of(text);
    }
    period.leftOut++;
    return Optional.empty();
  }

  private Period begin(String kind, long nowNanos) {
    Period period = new Period(nowNanos);
    kinds.put(kind, period);
    if (kinds.size() > MAX_KINDS) {
      kinds.remove(kinds.keySet().iterator().next());
    }
    return period;
  }
}
