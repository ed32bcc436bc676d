package dev.mesh.task.replay.host;

import dev.mesh.protocols.tasks.history.EntryKind;

/** The texts that a run leaves in its task, whether a peer or an outside program has run it. */
public final class RunTexts {
  private static final int MAX_PROGRESS = 200;
  private static final int MAX_ERROR = 2_000;

  private RunTexts() {}

  /** Returns the error message for a result that is too large. */
  public static String tooLarge(int bytes, int max) {
    return "the result has %d bytes, more than mesh.tasks.max-payload = %d; store it elsewhere and return its name"
        .formatted(bytes, max);
  }

  public static String shortenError(String error) {
    return error.length() <= MAX_ERROR ? error : start(error, MAX_ERROR) + "...";
  }

  public static String shortenProgress(String note) {
    return note.length() <= MAX_PROGRESS ? note : start(note, MAX_PROGRESS);
  }

  /** Cuts a text, but not between the two halves of a character such as an emoji. */
  private static String start(String text, int length) {
    return text.substring(0, length - (Character.isHighSurrogate(text.charAt(length - 1)) ? 1 : 0));
  }

  /** Returns the name of an entry as the handler knows it. */
  public static String plain(String entry) {
    return EntryKind.START.matches(entry) ? EntryKind.START.subjectOf(entry) : entry;
  }
}
