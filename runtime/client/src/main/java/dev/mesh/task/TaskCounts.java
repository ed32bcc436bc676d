package dev.mesh.task;

import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;

/**
 * The numbers of tasks in the whole mesh. Immutable.
 *
 * @param kinds every kind of which a task is open or kept, in alphabetical order
 */
public record TaskCounts(List<Kind> kinds, Retention retention) {
  public TaskCounts {
    kinds = List.copyOf(kinds);
  }

  /**
   * The numbers of one kind of task.
   *
   * @param oldestWait for how long the longest-waiting task has lacked only a worker or a permit of
   *     its limit. A task that waits for a time, a signal or another task does not count
   * @param openBytes the size of the tasks that wait or run
   * @param usedShare how much of the kind's share of the disk these tasks take, from 0 to 1. At 1
   *     the mesh refuses tasks of this kind. With several ledgers, the fullest one counts
   */
  public record Kind(
      @Wire.Name("kind") @Wire.Sparse String name,
      @Wire.Flat States states,
      Totals totals,
      Duration oldestWait,
      long openBytes,
      double usedShare) {
    /** The used share from which the status warns. */
    public static final double NEARLY_FULL = 0.8;

    /** Returns whether the kind has used 80% of its share of the disk. */
    public boolean isNearlyFull() {
      return usedShare >= NEARLY_FULL;
    }
  }

  /**
   * The tasks that the mesh has now. Ended tasks count for as long as they are kept.
   *
   * @param running the tasks that workers hold, awarded or running
   * @param awarded those of them whose handlers have not started
   */
  public record States(
      long queued,
      long running,
      long completed,
      long failed,
      long cancelled,
      long expired,
      long awarded) {
    public static final States NONE = new States(0, 0, 0, 0, 0, 0);

    /** Creates counts in which the handlers of all held tasks have started. */
    public States(
        long queued, long running, long completed, long failed, long cancelled, long expired) {
      this(queued, running, completed, failed, cancelled, expired, 0);
    }

    /** Returns the number of tasks that wait or run. */
    public long open() {
      return queued + running;
    }

    public States plus(States other) {
      return new States(
          queued + other.queued,
          running + other.running,
          completed + other.completed,
          failed + other.failed,
          cancelled + other.cancelled,
          expired + other.expired,
          awarded + other.awarded);
    }
  }

  /**
   * What has happened so far. A ledger begins these counts again when it keeps no task of the kind.
   *
   * @param failed the tasks that have failed after their last attempt
   * @param peerFailures the attempts that have failed in handlers at peers
   * @param outsideFailures the attempts that have failed at workers outside the mesh
   */
  public record Totals(long completed, long failed, long peerFailures, long outsideFailures) {
    public static final Totals NONE = new Totals(0, 0, 0, 0);

    public Totals plus(Totals other) {
      return new Totals(
          completed + other.completed,
          failed + other.failed,
          peerFailures + other.peerFailures,
          outsideFailures + other.outsideFailures);
    }
  }

  /**
   * How long the mesh keeps things after the end of a task.
   *
   * @param ended for tasks that have ended without failing
   * @param ids for the ids of these tasks. A known id keeps a task from running a second time
   */
  public record Retention(Period ended, Period failed, Period ids) {}

  /**
   * A period of retention.
   *
   * @param actual how long things are really kept now
   * @param configured what the settings of this peer ask for
   */
  public record Period(Duration actual, Duration configured) {
    /** Returns whether things are dropped early, because their space has run out. */
    public boolean isShortened() {
      return actual.compareTo(configured) < 0;
    }
  }
}
