package dev.mesh.alerts;

import dev.mesh.task.TaskCounts;
import java.util.List;

/**
 * What the rules know of a kind whose tasks wait.
 *
 * @param hasWorkers whether a peer has a handler, or a program has asked for the kind lately
 * @param open the open tasks at the end of each minute of the last hour; the last is the present
 * @param ended the tasks that have completed or failed in each of these minutes
 */
public record WaitingKind(
    TaskCounts.Kind counts,
    boolean isPaused,
    boolean hasWorkers,
    List<Long> open,
    List<Long> ended) {

  long openBefore(int minutes) {
    return open.get(open.size() - 1 - minutes);
  }

  /** Counts the ended tasks of the present minute, and of so many minutes before. */
  long endedWithin(int minutes) {
    return ended.stream().skip(ended.size() - 1L - minutes).mapToLong(it -> it).sum();
  }
}
