package dev.mesh.wire;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * Writes a time exactly like {@link Instant#toString}. That method is too slow for the many times
 * in the answer about a task.
 */
public final class InstantText {
  private static final long END_OF_YEAR_9999 = 253_402_300_800L;
  private static final int NANOS_PER_MILLI = 1_000_000;

  private InstantText() {}

  public static String of(Instant time) {
    long second = time.getEpochSecond();
    int nanos = time.getNano();
    if (second < 0 || second >= END_OF_YEAR_9999 || nanos == 0 || nanos % NANOS_PER_MILLI != 0) {
      return time.toString();
    }
    LocalDateTime utc = LocalDateTime.ofEpochSecond(second, 0, ZoneOffset.UTC);
    char[] text = "0000-00-00T00:00:00.000Z".toCharArray();
    putBefore(4, utc.getYear(), text);
    putBefore(7, utc.getMonthValue(), text);
    putBefore(10, utc.getDayOfMonth(), text);
    putBefore(13, utc.getHour(), text);
    putBefore(16, utc.getMinute(), text);
    putBefore(19, utc.getSecond(), text);
    putBefore(23, nanos / NANOS_PER_MILLI, text);
    return new String(text);
  }

  private static void putBefore(int end, int number, char[] text) {
    for (int at = end - 1, left = number; left > 0; at--, left /= 10) {
      text[at] = (char) ('0' + left % 10);
    }
  }
}
