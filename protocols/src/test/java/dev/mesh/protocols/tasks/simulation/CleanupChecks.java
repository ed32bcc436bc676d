package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks after each entry when the waiting clean-ups of one ledger may begin: not before the
 * stopped runs and the clean-ups of attached children have ended, and not later either. The model
 * looks at the tree of tasks, and keeps no counts.
 */
final class CleanupChecks {
  static final long RUN_MILLIS = 30_000;
  private static final long MAX_MILLIS = 600_000;

  private final World world;
  private final SimulatedLedger ledger;

  CleanupChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.ledger = ledger;
  }

  void ended(ModelTask task, boolean wasHeld) {
    if (isStoppedAtLevel2(task) && wasHeld) {
      task.award.isStopping = true;
    }
  }

  private static boolean isStoppedAtLevel2(ModelTask task) {
    return task != null && task.isStopped() && task.hasEndedAtLevel2;
  }

  private static boolean isStopping(ModelTask task) {
    return task.award != null && task.award.isStopping && task.isStopped();
  }

  private long now() {
    return ledger.checks.stamp.steady();
  }

  void endEntry() {
    // The ledger knows tasks by their ids, so an id that is used again may cost a wait or end one.
    if (!world.scenario.has(Scenario.Feature.SHORT_RETENTION)) {
      ledger.forEachTask(this::check);
    }
  }

  private void check(TaskRecord found) {
    ModelTask cleanup = world.model.find(found.id()).orElseThrow();
    ModelTask stopped = cleanup.cleansUpAfter;
    if (!found.isOpen()
        || found.award().isPresent()
        || !isFirstTry(cleanup)
        || !isStoppedAtLevel2(stopped)) {
      return;
    }
    long start = found.tries().notBefore();
    long latest = stopped.endedAt + MAX_MILLIS;
    Optional<String> obstacle = obstacleTo(stopped);
    if (cleanup.wasInDeadlock && !isRunning(stopped)) {
      return; // it may begin without the children that wait for its key
    } else if (obstacle.isPresent()) {
      assertTrue(
          start > now() || now() >= latest, () -> found.id() + " may overtake " + obstacle.get());
    } else if (!ledger.hasWorkLeft() && family(stopped).noneMatch(this::mayHoldBack)) {
      // The ledger keeps one time for all runs, and ends the hold of a silent run a little late.
      assertTrue(start <= now(), () -> found.id() + " waits for nothing until " + start);
    }
    assertTrue(start <= now() + MAX_MILLIS, () -> found.id() + " waits beyond its bound");
  }

  private boolean mayHoldBack(ModelTask task) {
    return isStopping(task)
        || task.isCutOff
        || world.model.all.stream().anyMatch(it -> it.cleansUpAfter == task && isStopping(it));
  }

  /** Returns a task with its attached children of all generations. */
  private Stream<ModelTask> family(ModelTask parent) {
    return world.model.all.stream()
        .filter(it -> it == parent || (it.parent == parent && !it.plan.isDetached));
  }

  private Optional<ModelTask> openCleanupOf(ModelTask task) {
    return world.model.open.stream()
        .filter(it -> it.cleansUpAfter == task && isFirstTry(it))
        .findAny();
  }

  private boolean isRunning(ModelTask task) {
    return isStopping(task) && now() < task.endedAt + RUN_MILLIS;
  }

  private Optional<String> obstacleTo(ModelTask stopped) {
    if (isRunning(stopped)) {
      return Optional.of("its own run");
    }
    for (ModelTask child : family(stopped).filter(it -> it != stopped && !it.isCutOff).toList()) {
      if (child.isOpen() && child.isAbandoned) {
        return Optional.of("the cancel of " + child);
      } else if (isRunning(child) && !child.hasCleanup) {
        world.coverage.add(Coverage.Situation.CLEANUP_BEHIND_RUN_OF_CHILD);
        return Optional.of("the run of " + child);
      } else if (isStoppedAtLevel2(child)
          && !child.hasLeftBeforeCleanup
          && openCleanupOf(child).isPresent()) {
        world.coverage.add(Coverage.Situation.CLEANUP_BEHIND_CLEANUP);
        return Optional.of("the clean-up of " + child);
      }
    }
    return Optional.empty();
  }

  /** A clean-up that has failed once holds nothing back, also when it is retried. */
  private static boolean isFirstTry(ModelTask cleanup) {
    return cleanup.endings.isEmpty() && !cleanup.isCopy;
  }
}
