package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Defects;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.FixMark;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Rollback;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Change.WaitForFix.Cause;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;

/**
 * The tasks that only a decision may fail. After any other failure, such a task waits for a fix.
 *
 * <table>
 *   <caption>The states of a task with a {@link FixMark}</caption>
 *   <tr><th>from</th><th>event</th><th>to</th></tr>
 *   <tr><td>sound, on a try</td><td>{@link Change.WaitForFix}</td><td>parked</td></tr>
 *   <tr><td>parked</td><td>{@link Change.TryAgain}, a cancel, its deadline</td><td>on a try</td></tr>
 *   <tr><td>on a try</td><td>a new call or result, a wait, a counted failure</td><td>sound</td></tr>
 * </table>
 *
 * <p>The leader's {@code FixPolicy} tells a defect from a decision, and its {@code FixTries} sets
 * the pace.
 */
public final class FixWaits {
  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 30_000;

  /** A try that kills its worker interrupts other tasks, so such tries must be rare. */
  private static final long PAUSE_AFTER_LOSS_MILLIS = 300_000;

  private FixWaits() {}

  /** Returns whether a new child gets the choice of its parent. */
  static boolean isInheritedBy(StepCommand.StartChild child, History parent) {
    return child.isOwned() && parent.has(EntryKind.FIX);
  }

  /** Returns a history that tells its handler that the failure of a child is no decision. */
  static History withRefusal(History parent, String child, long now) {
    return parent.has(EntryKind.FIX)
        ? parent.with(new HistoryEntry(EntryKind.REFUSED.entry(child), now, Bytes.EMPTY))
        : parent;
  }

  /** Returns whether the mesh has not let a failed child run, or the child of a failed proxy. */
  static boolean isRefused(History child) {
    return child.has(EntryKind.REFUSED) || child.has(EntryKind.DEADLOCK);
  }

  static TaskRow inheriting(TaskRow child) {
    return child.with(
        child.record().stepped(new HistoryEntry(EntryKind.FIX, 0, FixMark.INHERITED.toNote())));
  }

  /** Returns a task after a failed try. A cancel that the try has not seen needs no fix. */
  public static TaskRow parked(TaskRow task, Change.WaitForFix change, Stamp now) {
    boolean isStopped = Stops.mayHaveMissedCancel(task) || EarlyStops.isPutOff(task);
    TaskRecord before = task.record();
    long waited = now.wall() - Defects.since(before.history()).orElse(now.wall());
    long pause =
        change.cause() == Cause.LOST_WORKERS
            ? PAUSE_AFTER_LOSS_MILLIS
            : Math.max(FIRST_PAUSE_MILLIS, Math.min(waited, LONGEST_PAUSE_MILLIS));
    Tries tries =
        before
            .tries()
            .with(
                0,
                0,
                isStopped ? 0 : now.steady() + pause + DefectIndex.PARKED_MILLIS,
                before.award().orElseThrow().note(now.wall(), change.error()));
    TaskRow next = task.fit().with(before.waiting(TaskRecord.Award.State.FAILED, tries));
    History kept =
        change.cause() == Cause.WRONG_VERSION ? Rollback.of(before.history()) : before.history();
    return isStopped ? sound(next) : next.with(Defects.noted(kept, now.wall()));
  }

  public static TaskRow onTry(TaskRow task, Stamp now) {
    return task.with(task.record().with(task.record().tries().startingAt(0)))
        .with(task.waits().overAt(now.steady()));
  }

  /** Returns whether a command stores something that a failing try would not store each time. */
  static boolean getsFurther(History history, StepCommand command) {
    return Workflows.isProgress(history, command)
        && !command.kind().isTimerOfStep()
        && command.kind() != EntryKind.VERSION;
  }

  /** Returns whether a task has the mark, and these commands bring it no further. */
  public static boolean standsStill(TaskRow task, List<StepCommand> commands) {
    History history = task.record().history();
    return history.has(EntryKind.FIX)
        && commands.stream().noneMatch(it -> getsFurther(history, it));
  }

  /** Returns a task that no longer waits for a fix. */
  public static TaskRow sound(TaskRow task) {
    History history = task.record().history();
    return history.has(EntryKind.DEFECT) ? task.with(Defects.cleared(history)) : task;
  }
}
