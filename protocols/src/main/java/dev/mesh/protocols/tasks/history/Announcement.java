package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The value of an entry {@link EntryKind#ANNOUNCED}: {@code KEY}, and then {@code undo}, {@code
 * once} or both. From level 5 on, a child that is a job has {@code - undo job}.
 */
public record Announcement(String key, boolean hasUndo, boolean isAtMostOnce, boolean isJob) {

  /** The values that a worker may send. */
  public static final Pattern FORM =
      Pattern.compile("[!-~]{1,64} (undo|once|undo once)|- undo job");

  public static Announcement ofStep(String key, boolean hasUndo, boolean isAtMostOnce) {
    return new Announcement(key, hasUndo, isAtMostOnce, /* isJob= */ false);
  }

  public static Announcement ofChild(boolean isJob) {
    return new Announcement("-", /* hasUndo= */ true, /* isAtMostOnce= */ false, isJob);
  }

  public static Announcement of(Bytes value) {
    List<String> words = List.of(value.asUtf8().split(" ", -1));
    List<String> marks = words.subList(1, words.size());
    return new Announcement(
        words.get(0), marks.contains("undo"), marks.contains("once"), marks.contains("job"));
  }

  public Bytes toBytes() {
    return Bytes.utf8(
        key + (hasUndo ? " undo" : "") + (isAtMostOnce ? " once" : "") + (isJob ? " job" : ""));
  }
}
