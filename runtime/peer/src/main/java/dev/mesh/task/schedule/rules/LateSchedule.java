package dev.mesh.task.schedule.rules;

import java.util.List;
import java.util.Optional;

/**
 * A schedule that is not paused, and whose latest time has passed without a task.
 *
 * @param run the run that shows why; its outcome is not {@code SUBMITTED}
 * @param lastTask the id of the last task that the schedule has submitted
 */
public record LateSchedule(String name, Run run, Optional<String> lastTask) {
  /** How long a run may be pending, or runs may be skipped, before the schedule is late. */
  static final long GRACE_MILLIS = 120_000;

  /** Returns empty if the schedule is on time. */
  public static Optional<LateSchedule> of(Entry entry, long now) {
    return entry.paused()
        ? Optional.empty()
        : lateRun(entry, now).map(run -> new LateSchedule(entry.name(), run, entry.lastTask()));
  }

  private static Optional<Run> lateRun(Entry entry, long now) {
    if (!entry.pending().isEmpty() && isOverdue(entry.pending().get(0).run(), now)) {
      return Optional.of(entry.pending().get(0).run());
    } else if (entry.ended().isEmpty()) {
      return Optional.empty();
    }
    Run latest = entry.ended().get(0);
    return switch (latest.outcome()) {
      case REFUSED -> Optional.of(latest);
      case MISSED -> Optional.of(latest).filter(any -> entry.pending().isEmpty());
      case SKIPPED -> firstSkipped(entry.ended(), now);
      case PENDING, SUBMITTED -> Optional.empty();
    };
  }

  /** Ignores runs by hand: their user has been told. A frequent schedule keeps no overdue run. */
  private static Optional<Run> firstSkipped(List<Run> ended, long now) {
    List<Run> skipped =
        ended.stream().takeWhile(it -> it.outcome() == Run.Outcome.SKIPPED).toList();
    return skipped.stream()
        .filter(it -> !it.suffix().equals(Run.MANUAL))
        .reduce((newer, older) -> older)
        .filter(it -> isOverdue(it, now) || skipped.size() == Entry.KEPT_RUNS);
  }

  private static boolean isOverdue(Run run, long now) {
    return now - run.time() >= GRACE_MILLIS;
  }
}
