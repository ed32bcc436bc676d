package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import java.util.List;
import java.util.Optional;

/**
 * The value of an entry {@link EntryKind#ANNOUNCED}: {@code KEY}, and then {@code undo}, {@code
 * once} or both.
 */
public record Announcement(String key, boolean hasUndo, boolean isAtMostOnce) {
  public static final Announcement OF_CHILD = new Announcement("-", true, false);

  public static Optional<Announcement> of(String call, RunHistory history) {
    return history
        .find(EntryKind.ANNOUNCED.entry(call))
        .map(it -> List.of(it.value().asUtf8().split(" ", -1)))
        .map(
            words ->
                new Announcement(words.get(0), words.contains("undo"), words.contains("once")));
  }

  public void store(String call, RunHistory history) throws InterruptedException {
    history.store(
        EntryKind.ANNOUNCED.entry(call),
        Bytes.utf8(key + (hasUndo ? " undo" : "") + (isAtMostOnce ? " once" : "")));
  }
}
