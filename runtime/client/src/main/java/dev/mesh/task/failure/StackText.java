package dev.mesh.task.failure;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Writes an exception like a stack trace, in so few bytes that a task can keep it. */
public final class StackText {
  private static final int MAX_CAUSES = 20;

  /** Of a longer chain, the outer exceptions and the root cause are written. */
  private static final int MAX_WRITTEN = 6;

  private static final String CUT = "\t...\n";

  /** The line between the stack of an undo and that of the failure which has led to the undo. */
  private static final String FIRST_FAILURE = "\nFirst failure:\n";

  private static final int MAX_FIRST_FRAMES = 32;
  private static final int COMPARED_CHARS = 100;

  private StackText() {}

  /** Returns a text in which each cause has its share of the bytes, innermost frames first. */
  public static String of(Throwable failure, int maxBytes) {
    List<Throwable> chain =
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES).toList();
    int count = Math.min(chain.size(), MAX_WRITTEN);
    StringBuilder text = new StringBuilder();
    int left = maxBytes;
    for (int i = 0; i < count; i++) {
      Throwable link = chain.get(i < count - 1 ? i : chain.size() - 1);
      String part = partOf(i == 0 ? "" : "Caused by: ", link, left / (count - i));
      text.append(part);
      left -= bytesOf(part);
    }
    return text.toString().stripTrailing();
  }

  /**
   * Writes the failure of an undo, and then the first failure, which gets up to half of the bytes.
   */
  public static String ofUndo(Throwable failure, String first, int maxBytes) {
    String kept = first;
    for (int frames = MAX_FIRST_FRAMES; frames > 0 && bytesOf(kept) > maxBytes / 2; frames /= 2) {
      kept =
          first.replaceAll("((?:\n\tat .*){" + frames + "})(?:\n\t(?:at |\\.{3}).*)+", "$1\n\t...");
    }
    String end = FIRST_FAILURE + cut(kept, maxBytes / 2);
    return of(failure, maxBytes - bytesOf(end)) + end;
  }

  /** Returns the first failure in a text of {@link #ofUndo}; empty for any other text. */
  public static Optional<String> firstFailureIn(String stack) {
    return Optional.of(stack.indexOf(FIRST_FAILURE))
        .filter(it -> it >= 0)
        .map(it -> stack.substring(it + FIRST_FAILURE.length()));
  }

  /**
   * Returns whether a text begins with the class of a failure, and with the start of its message.
   */
  public static boolean isOf(Throwable failure, String stack) {
    String head = headOf(failure);
    return stack.startsWith(head.substring(0, Math.min(head.length(), COMPARED_CHARS)).strip());
  }

  private static String headOf(Throwable failure) {
    String message = failure.getMessage() == null ? "" : ": " + failure.getMessage();
    return failure.getClass().getName() + message;
  }

  private static String partOf(String prefix, Throwable failure, int maxBytes) {
    StringBuilder part = new StringBuilder(cut(prefix + headOf(failure), maxBytes / 2));
    int left = maxBytes - bytesOf(part.append('\n').toString()) - CUT.length();
    for (StackTraceElement frame : failure.getStackTrace()) {
      String line = "\tat " + frame + "\n";
      left -= bytesOf(line);
      if (left < 0) {
        return part.append(CUT).toString();
      }
      part.append(line);
    }
    return part.toString();
  }

  private static String cut(String text, int maxBytes) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    // A character that the cut splits becomes one of three bytes.
    return bytes.length <= maxBytes
        ? text
        : new String(bytes, 0, maxBytes - 6, StandardCharsets.UTF_8) + "...";
  }

  private static int bytesOf(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}
