package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.Optional;

/**
 * The choice of a task to wait for a fix, as the note {@link EntryKind#FIX} has it.
 *
 * @param isInherited whether the choice is that of a parent, and not of the task's kind
 * @param isCounted whether the user has named retries, so that failed attempts use them up
 */
public record FixMark(boolean isInherited, boolean isCounted) {
  public static final FixMark INHERITED = new FixMark(true, false);

  /** Reads a note; empty if it is malformed. */
  public static Optional<FixMark> ofNote(Bytes note) {
    String text = note.asUtf8();
    return Optional.of(new FixMark(text.startsWith("parent"), text.endsWith(" counted")))
        .filter(it -> it.toNote().equals(note));
  }

  public static Optional<FixMark> of(History history) {
    return history.find(EntryKind.FIX).map(HistoryEntry::result).flatMap(FixMark::ofNote);
  }

  public Bytes toNote() {
    return Bytes.utf8((isInherited ? "parent" : "kind") + (isCounted ? " counted" : ""));
  }
}
