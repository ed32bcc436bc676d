package dev.mesh.task.builtin;

import java.util.Optional;

/** Finds the latest line of a text that arrives in pieces. Thread-safe. */
final class LatestLine {
  private static final int MAX_KEPT = 1_000;

  private String end = "";
  private boolean isNew;

  synchronized void append(String piece) {
    String all = end + piece;
    end = all.substring(Math.max(0, all.length() - MAX_KEPT));
    isNew = true;
  }

  /** Returns the last line that is not blank; empty if no text has arrived since the last call. */
  synchronized Optional<String> takeIfNew() {
    if (!isNew) {
      return Optional.empty();
    }
    isNew = false;
    return end.stripTrailing().lines().reduce((earlier, later) -> later);
  }
}
