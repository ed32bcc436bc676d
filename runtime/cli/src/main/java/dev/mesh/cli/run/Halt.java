package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The rule of {@code --halt}: when a run ends early, and with which exit code. Both follow GNU
 * parallel.
 *
 * @param cancels true for {@code now}, false for {@code soon}
 * @param amount how many tasks must have ended in this way, or what percentage of all tasks
 */
record Halt(boolean cancels, Outcome outcome, int amount, boolean isPercent) {
  /** The tasks that count. */
  enum Outcome {
    FAIL,
    SUCCESS,
    DONE
  }

  private static final Pattern RULE =
      Pattern.compile("(now|soon),(fail|success|done)=([1-9][0-9]{0,8})(%?)");

  private static final Map<String, String> SHORT_FORMS =
      Map.of("1", "soon,fail=1", "2", "now,fail=1", "-1", "soon,success=1", "-2", "now,success=1");

  /** The exit code that stands for more than 100 failed tasks. */
  private static final int MAX_EXIT_CODE = 101;

  /** Returns empty for {@code never}. */
  static Optional<Halt> parse(String text) {
    if (text.equals("never") || text.equals("0")) {
      return Optional.empty();
    }
    Matcher rule =
        RULE.matcher(
            text.matches("[0-9]+%") ? "soon,fail=" + text : SHORT_FORMS.getOrDefault(text, text));
    if (!rule.matches() || (text.endsWith("%") && Integer.parseInt(rule.group(3)) > 100)) {
      throw CliException.wrongUsage(
          "--halt '%s' is not never, or now or soon with fail, success or done and a number or percentage from 1, like now,fail=1 or soon,fail=20%%"
              .formatted(text));
    }
    return Optional.of(
        new Halt(
            rule.group(1).equals("now"),
            Outcome.valueOf(rule.group(2).toUpperCase(Locale.ROOT)),
            Integer.parseInt(rule.group(3)),
            text.endsWith("%")));
  }

  /**
   * Returns the exit code of the run if it must halt now.
   *
   * @param total the number of all tasks; used only for a percentage
   * @param lastExitCode the exit code of the task that has just ended
   */
  OptionalInt check(long done, long failed, long total, int lastExitCode) {
    long counted =
        switch (outcome) {
          case FAIL -> failed;
          case SUCCESS -> done - failed;
          case DONE -> done;
        };
    long needed = isPercent ? Math.max(1, ceilDiv(total * amount, 100)) : amount;
    if (counted < needed) {
      return OptionalInt.empty();
    } else if (outcome == Outcome.SUCCESS) {
      return OptionalInt.of(0);
    }
    return OptionalInt.of(amount == 1 && !isPercent ? lastExitCode : exitCode(failed, total));
  }

  /** Returns the number or the percentage of failed tasks, as an exit code. */
  int exitCode(long failed, long total) {
    return (int) Math.min(MAX_EXIT_CODE, isPercent ? ceilDiv(100 * failed, total) : failed);
  }

  private static long ceilDiv(long number, long divisor) {
    return number == 0 ? 0 : (number + divisor - 1) / divisor;
  }
}
