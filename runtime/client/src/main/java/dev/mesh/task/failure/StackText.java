package dev.mesh.task.failure;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Writes an exception like a stack trace, in so few bytes that a task can keep it. */
public final class StackText {
  private static final int MAX_CAUSES = 20;

  /** Of a longer chain, the outer exceptions and the root cause are written. */
  private static final int MAX_WRITTEN = 6;

  private static final String CUT = "\t...\n";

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

  private static String partOf(String prefix, Throwable failure, int maxBytes) {
    String message = failure.getMessage() == null ? "" : ": " + failure.getMessage();
    StringBuilder part =
        new StringBuilder(cut(prefix + failure.getClass().getName() + message, maxBytes / 2));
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
