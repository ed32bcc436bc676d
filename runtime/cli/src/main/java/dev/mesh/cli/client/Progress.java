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
  private static final int MIN_BAR_CHARS = 5;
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

  /** Updates the line on the terminal: at once, and then at most ten times a second. */
  public synchronized void update(int done, int failed) {
    long now = System.nanoTime();
    if (console.isLive() && now - drawnAt >= REDRAW_NANOS) {
      drawnAt = now;
      console.status(text(done, failed, Duration.ofNanos(now - start), Terminal.columns()));
    }
  }

  /** Shortens the bar, or leaves it out, so that the line leaves the last column free. */
  String text(int done, int failed, Duration elapsed, int columns) {
    String figures = figures(done, failed, elapsed);
    int barChars = Math.min(BAR_CHARS, columns - 1 - "[] ".length() - figures.length());
    if (total.isPresent() && barChars >= MIN_BAR_CHARS) {
      return bar(done, total.getAsInt(), barChars) + " " + figures;
    }
    return figures.substring(0, Math.min(figures.length(), columns - 1));
  }

  private String figures(int done, int failed, Duration elapsed) {
    StringBuilder text = new StringBuilder();
    if (total.isPresent()) {
      text.append(done).append(" of ").append(total.getAsInt());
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
      Duration left =
          Duration.ofSeconds(Math.round(Math.max(0, total.getAsInt() - done) / perSecond));
      text.append(", ").append(brief(left)).append(" left");
    }
    return text.toString();
  }

  private static String brief(Duration time) {
    return time.toString().substring(2).toLowerCase(Locale.ROOT);
  }

  /** Returns a bar that shows how much of the job is done. */
  public static String bar(int done, int total) {
    return bar(done, total, BAR_CHARS);
  }

  private static String bar(int done, int total, int chars) {
    int full = (int) ((long) chars * Math.min(done, total) / Math.max(1, total));
    return "[" + "#".repeat(full) + "-".repeat(chars - full) + "]";
  }
}
