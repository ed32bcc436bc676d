package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A worker's word on whether a run speaks for that worker or against it. The auction learns from
 * it. The value of the note is the verdict in lower case, and for a failure a space and the error.
 */
public record TryNote(Verdict verdict, String error) {
  public static final TryNote GOOD = new TryNote(Verdict.GOOD, "");
  public static final TryNote NONE = new TryNote(Verdict.NONE, "");

  private static final int MAX_ERROR_CHARS = 200;

  /** How a run went. */
  public enum Verdict {
    /** Its work has succeeded. */
    GOOD,
    /** It has done no work, or has failed as it would at any worker. */
    NONE,
    /** Its work has failed, and might succeed at another worker. */
    FAILED,
    /** As {@link #FAILED}, and the next try of that work is the last one. */
    LAST;

    private String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Keeps only the beginning of a long error. */
  public TryNote {
    if (error.codePointCount(0, error.length()) > MAX_ERROR_CHARS + "...".length()) {
      error = error.substring(0, error.offsetByCodePoints(0, MAX_ERROR_CHARS)) + "...";
    }
  }

  public static TryNote failed(String error, boolean isNextTryLast) {
    return new TryNote(isNextTryLast ? Verdict.LAST : Verdict.FAILED, error);
  }

  /** Reads the value of a note; empty if the value begins with no verdict. */
  public static Optional<TryNote> read(Bytes value) {
    String text = value.asUtf8();
    int space = text.indexOf(' ');
    String word = space < 0 ? text : text.substring(0, space);
    return Stream.of(Verdict.values())
        .filter(it -> it.word().equals(word))
        .findFirst()
        .map(it -> new TryNote(it, space < 0 ? "" : text.substring(space + 1)));
  }

  /** Returns the note among the commands of a report. */
  public static Optional<TryNote> findIn(List<StepCommand> commands) {
    for (StepCommand command : commands) {
      if (command instanceof StepCommand.Store it && it.kind() == EntryKind.TRY) {
        return read(it.value());
      }
    }
    return Optional.empty();
  }

  public boolean isFailure() {
    return verdict == Verdict.FAILED || verdict == Verdict.LAST;
  }

  public StepCommand.Store toCommand() {
    return new StepCommand.Store(
        EntryKind.TRY.entry(), Bytes.utf8(verdict.word() + (error.isEmpty() ? "" : " " + error)));
  }
}
