package dev.mesh.metrics;

import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The counts of tasks, cut to a size that a status or a scrape can show.
 *
 * @param busiest the kinds with the most open tasks, and then with the most failed ones
 * @param others all other kinds
 */
public record Backlog(List<Kind> busiest, List<Kind> others) {
  /** The name of a sum of kinds. No kind can have this name. */
  static final String OTHER = "(other)";

  private static final Comparator<Kind> BUSIEST_FIRST =
      Comparator.<Kind>comparingLong(it -> it.states().open())
          .thenComparingLong(it -> it.states().failed())
          .reversed();

  public static Backlog of(TaskCounts counts, int maxKinds) {
    List<Kind> all = counts.kinds().stream().sorted(BUSIEST_FIRST).toList();
    int shown = Math.min(maxKinds, all.size());
    return new Backlog(all.subList(0, shown), all.subList(shown, all.size()));
  }

  /** Adds up the counts of kinds. The sum has the longest wait and the highest used share. */
  public static Kind sum(List<Kind> kinds) {
    Kind none =
        new Kind(OTHER, TaskCounts.States.NONE, TaskCounts.Totals.NONE, Duration.ZERO, 0, 0);
    return kinds.stream().reduce(none, Backlog::plus);
  }

  private static Kind plus(Kind a, Kind b) {
    return new Kind(
        OTHER,
        a.states().plus(b.states()),
        a.totals().plus(b.totals()),
        Collections.max(List.of(a.oldestWait(), b.oldestWait())),
        a.openBytes() + b.openBytes(),
        Math.max(a.usedShare(), b.usedShare()));
  }
}
