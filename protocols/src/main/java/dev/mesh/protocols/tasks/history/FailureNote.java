package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.Optional;

/**
 * The value of {@link EntryKind#FAILURE}: the token of a run, a space, and that run's exception.
 */
public final class FailureNote {
  private FailureNote() {}

  public static Bytes write(long token, String exception) {
    return Bytes.utf8(token + " " + exception);
  }

  /** Returns the exception; empty if the note is from a run with another token. */
  public static Optional<String> read(Bytes value, long token) {
    String start = token + " ";
    return Optional.of(value.asUtf8())
        .filter(it -> it.startsWith(start))
        .map(it -> it.substring(start.length()));
  }
}
