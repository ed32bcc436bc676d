package dev.mesh.client.worker;

import dev.mesh.client.TaskWaits;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Logs a wait that may be a deadlock, but that {@link NestedWaits} cannot prove to be one. It leads
 * through a thread of the application, or through another process. Used by one thread at a time.
 */
final class StalledSlots {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /** The number of checks, 10 s, at which the same handlers in all slots have been blocked. */
  private static final int PATIENCE = 20;

  /** The most awaited tasks that one warning looks at. */
  private static final int MAX_TASKS = 16;

  private static final long QUIET_NANOS = Duration.ofMinutes(10).toNanos();

  /** Says whether a task is queued for this worker's kinds. */
  private final Predicate<String> needsSlot;

  private Set<RemoteRun> seated = Set.of();
  private int checks;
  private long warnedNanos = System.nanoTime() - QUIET_NANOS;

  StalledSlots(Predicate<String> needsSlot) {
    this.needsSlot = needsSlot;
  }

  /** Takes the runs in the slots, or none while a slot is free. */
  void check(List<RemoteRun> runs) {
    if (!seated.equals(Set.copyOf(runs))) {
      seated = Set.copyOf(runs);
      checks = 0;
    }
    if (runs.isEmpty() || !runs.stream().allMatch(RemoteRun::isBlocked) || ++checks < PATIENCE) {
      return;
    }
    checks = 0;
    if (System.nanoTime() - warnedNanos >= QUIET_NANOS) {
      causeOf(runs).ifPresent(this::warn);
    }
  }

  private Optional<String> causeOf(List<RemoteRun> runs) {
    List<List<String>> awaited = runs.stream().map(RemoteRun::awaitedTasks).toList();
    if (awaited.stream().noneMatch(List::isEmpty)) {
      return Optional.of(
          "wait for other tasks, such as '%s'. If these tasks need this worker"
              .formatted(awaited.get(0).get(0)));
    }
    return TaskWaits.outsideRuns(MAX_TASKS).stream()
        .filter(needsSlot)
        .findFirst()
        .map(
            "are blocked, and another thread waits for task '%s', which needs a slot. If they wait for that thread"
                ::formatted);
  }

  private void warn(String cause) {
    warnedNanos = System.nanoTime();
    LOG.log(
        Level.WARNING,
        "the handlers in all slots of this worker {0}, they never end; start such a task with steps.run, which frees the slot",
        cause);
  }
}
