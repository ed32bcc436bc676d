package dev.mesh.persistence;

import dev.mesh.failures.Failures;
import java.util.function.Supplier;

/**
 * Keeps an {@link Error} inside the request or the command that caused it. Pekko treats a stack
 * overflow and a linkage error as fatal, and would end the process.
 */
public final class Errors {
  private Errors() {}

  /**
   * Returns the result of {@code code}. Other errors than those below, such as a lack of memory,
   * concern the whole process, and pass through.
   *
   * @throws IllegalStateException in place of a {@link StackOverflowError}, a {@link LinkageError}
   *     or an {@link AssertionError}, which becomes the cause
   */
  public static <T> T contain(Supplier<T> code) {
    try {
      return code.get();
    } catch (StackOverflowError | LinkageError | AssertionError e) {
      throw new IllegalStateException(Failures.describe(e), e);
    }
  }

  /** Runs {@code code} like {@link #contain(Supplier)}. */
  public static void run(Runnable code) {
    contain(() -> {
      code.run();
      return null;
    });
  }
}
