package dev.mesh.cli.client;

import java.time.Duration;
import java.util.Locale;
import java.util.OptionalInt;

/**
 * Shows the progress of a job on a terminal: {@code [####----] 512 of 1000, 3 failed, 85/s, 6s
 * left}. Thread-safe.
 */
public final class Progress {
  private static final int BAR_CHARS = 30;
  private static final long REDRAW_NANOS = Duration.ofMillis(100).toNanos();

  private final Console console;
  private final OptionalInt total;
  private final long start = System.nanoTime();
  private long drawnAt = start - REDRAW_NANOS;

  /**
   * @param total the number of tasks; empty if it is not known yet
   */
  public Progress(Console console, OptionalInt total) {
    this.console = console;
    this.total = total;
  }

  /** Updates the line on the terminal, at most ten times a second. */
  public synchronized void update(int done, int failed) {
    long now = System.nanoTime();
    if (console.isLive() && now - drawnAt >= REDRAW_NANOS) {
      drawnAt = now;
      console.status(text(done, failed, Duration.ofNanos(now - start)));
    }
  }

  String text(int done, int failed, Duration elapsed) {
    StringBuilder text = new StringBuilder();
    if (total.isPresent()) {
      text.append(bar(done, total.getAsInt())).append(' ').append(done);
      text.append(" of ").append(total.getAsInt());
    } else {
      text.append(done).append(" done");
    }
    if (failed > 0) {
      text.append(", ").append(failed).append(" failed");
    }
    double perSecond = done * 1e3 / Math.max(1, elapsed.toMillis());
    if (done > 0) {
      text.append(
          perSecond < 10 ? ", %.1f/s".formatted(perSecond) : ", %.0f/s".formatted(perSecond));
    }
    if (done > 0 && total.isPresent()) {
      Duration left = Duration.ofSeconds(Math.round((total.getAsInt() - done) / perSecond));
      text.append(", ").append(brief(left)).append(" left");
    }
    return text.toString();
  }

  private static String brief(Duration time) {
    return time.toString().substring(2).toLowerCase(Locale.ROOT);
  }

  /** Returns a bar that shows how much of the job is done. */
  public static String bar(int done, int total) {
    int full = (int) ((long) BAR_CHARS * done / Math.max(1, total));
    return "[" + "#".repeat(full) + "-".repeat(BAR_CHARS - full) + "]";
  }
}
