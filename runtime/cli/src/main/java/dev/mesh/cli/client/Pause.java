package dev.mesh.cli.client;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Lets a command wait. */
public final class Pause {
  private Pause() {}

  /** Sleeps for {@code millis}; ends the command if the thread is interrupted. */
  public static void millis(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  /**
   * Looks again and again, with pauses, until a look finds something or {@code limit} has passed.
   */
  public static <T> Optional<T> untilFound(
      Duration limit, long pauseMillis, Supplier<Optional<T>> look) {
    for (long start = System.nanoTime(); ; millis(pauseMillis)) {
      Optional<T> found = look.get();
      if (found.isPresent() || System.nanoTime() - start >= limit.toNanos()) {
        return found;
      }
    }
  }

  /** Waits for a condition, and returns whether it holds. */
  public static boolean until(Duration limit, long pauseMillis, BooleanSupplier condition) {
    return untilFound(
            limit, pauseMillis, () -> Optional.of(condition.getAsBoolean()).filter(holds -> holds))
        .isPresent();
  }

  /** Restores the thread's interrupt flag, and returns the exception that ends the command. */
  public static CliException interrupted() {
    Thread.currentThread().interrupt();
    return new CliException(ExitCode.FAILED, "interrupted");
  }
}
