package dev.mesh.task.failure;

import dev.mesh.protocols.Bytes;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The failure of a step as the first run of an exact kind gets it: read back from its entry, as in
 * every replay. So it has no stack trace while the handler runs.
 */
public record FirstCopy(Throwable original, Bytes entry, Throwable copy) {

  private static final int MAX_CAUSES = 20;

  /**
   * Copies an exception. Returns empty for an {@link Error}, and if the copy could not even be
   * logged.
   *
   * @param shorten bounds the message that previews show
   */
  public static Optional<FirstCopy> of(
      Throwable original, UnaryOperator<String> shorten, ClassLoader loader, int level) {
    if (original instanceof Error) {
      return Optional.empty();
    }
    try {
      Bytes entry = FailureEntries.writeExact(original, shorten, level);
      Throwable copy = FailureEntries.read(entry, loader);
      Throwable to = copy;
      for (int i = 0; i < MAX_CAUSES && to != null; i++) {
        var _ = to.getMessage(); // a class may build its message from a field that is lost
        to = to.getCause();
      }
      return Optional.of(new FirstCopy(original, entry, copy));
    } catch (RuntimeException unusable) {
      return Optional.empty();
    }
  }

  /** Gives the copy and its causes the stack traces of the original. */
  public void revealFrames() {
    Throwable from = original;
    Throwable to = copy;
    for (int i = 0; i < MAX_CAUSES && from != null && to != null; i++) {
      // A mocked exception returns null.
      to.setStackTrace(Objects.requireNonNullElse(from.getStackTrace(), new StackTraceElement[0]));
      from = from.getCause();
      to = to.getCause();
    }
  }
}
