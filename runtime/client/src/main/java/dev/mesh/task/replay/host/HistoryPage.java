package dev.mesh.task.replay.host;

import dev.mesh.protocols.tasks.history.HistoryEntry;
import java.util.List;

/**
 * Consecutive entries of a task's history.
 *
 * @param isCut whether more entries follow
 */
public record HistoryPage(List<HistoryEntry> entries, boolean isCut) {
  public static final HistoryPage EMPTY = new HistoryPage(List.of(), false);
}
