package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;

/**
 * A change in a {@link LedgerEntry}. {@code LedgerRules} has the rule of each. Times of waits are
 * by the steady clock, see {@link Stamp}.
 *
 * <p>The binary form of every change begins with a text: the id of its task, another name, or an
 * empty text for a {@link Nameless} one.
 */
public sealed interface Change {
  /** Returns the id of the task that the change names; empty text if it names none. */
  default String task() {
    return "";
  }

  /** A change whose first component is the id of a task. */
  sealed interface OfTask extends Change {
    String id();

    @Override
    default String task() {
      return id();
    }
  }

  /** A change whose first component is no name. */
  sealed interface Nameless extends Change {}

  // ---- changes with a worker, whose codes and forms are in ChangeCodec

  /**
   * Adds a task, and awards (assigns) it at once to the worker {@code winner}, if present.
   *
   * @param isNew whether the leader has made sure that no task has this id, which spares the other
   *     replicas a read from disk
   */
  record Submit(String id, TaskContent content, Optional<WorkerId> winner, boolean isNew)
      implements OfTask {
    public Submit(String id, TaskContent content, Optional<WorkerId> winner) {
      this(id, content, winner, false);
    }
  }

  /**
   * Awards a waiting task, unless it sleeps or its limit is reached.
   *
   * @param isInTurn whether the award moves a fair line on; always true at level 1
   */
  record Award(String id, WorkerId winner, boolean isInTurn) implements OfTask {
    public Award(String id, WorkerId winner) {
      this(id, winner, true);
    }
  }

  // ---- a task's way

  /** Records when the handler of a task with a rate limit has started, by the wall clock. */
  @Code(15)
  record Started(String id, long token, long startedAt) implements OfTask {}

  /**
   * Ends a task.
   *
   * @param token the fencing token of the award that led to this end; 0 for other causes
   */
  @Code(3)
  record End(String id, long token, TaskRecord.End end) implements OfTask {}

  /** Records a failure of the handler, and lets the task wait until {@code notBefore}. */
  @Code(4)
  record Retry(String id, long token, String error, long notBefore) implements OfTask {}

  /**
   * Lets a task wait again after its worker has returned it or was lost.
   *
   * @param lost whether the worker was lost while it ran the task
   */
  @Code(5)
  record GiveBack(String id, long token, boolean lost, String why) implements OfTask {}

  /** Lets a task wait for another worker, because the code at its present one cannot run it. */
  @Code(26)
  record PassOn(String id, long token, String why) implements OfTask {}

  /** Lets the workers that could not run a task try again, because they may have new code. */
  @Code(27)
  record OfferAgain(String id) implements OfTask {}

  /** Opens a failed task again. It keeps its finished steps. */
  @Code(14)
  record Reopen(String id) implements OfTask {}

  // ---- workflows

  /** Adds the timers that are over to the history, and carries out the commands of the handler. */
  @Code(23)
  record CarryOut(String id, long token, List<StepCommand> commands) implements OfTask {}

  /**
   * Ends the run of a handler that waits. The handler runs again when the wait is over, at {@code
   * until} at the latest.
   */
  @Code(11)
  record Suspend(String id, long token, Wait awaits, long until) implements OfTask {}

  /** Ends the run of a handler, and lets the task start afresh. */
  @Code(25)
  record ContinueAsNew(String id, long token, Continuation next) implements OfTask {}

  /** Stores the first signal of a name. */
  @Code(12)
  record Signal(String id, HistoryEntry signal) implements OfTask {}

  /** Stores a signal behind the others of its name, once for each {@code signalId}. */
  @Code(24)
  record QueueSignal(String id, HistoryEntry signal, String signalId) implements OfTask {}

  // ---- retention

  /** Drops a failed task, unless it was retried since it had this {@link TaskRecord#order}. */
  @Code(16)
  record DropFailed(String id, long order) implements OfTask {}

  /**
   * Drops pages of ended tasks.
   *
   * @param firstKept the first page that is kept
   * @param firstKnown the first page whose ids are still known
   */
  @Code(7)
  record Forget(int firstKept, int firstKnown) implements Nameless {}

  /**
   * Deletes some rows of task groups, limits and stopped runs that are over, and counts some keys
   * from before level 3.
   */
  @Code(17)
  record Sweep() implements Nameless {}

  /** Ends the current page of ended tasks if it has this number. */
  @Code(9)
  record EndPage(int page) implements Nameless {}

  // ---- the whole ledger

  /** Pauses or resumes a kind of task. */
  @Code(8)
  record Pause(String kind, boolean paused) implements Change {}

  /** Records that the copies of a call must be dropped. */
  @Code(28)
  record Seal(String call) implements Change {}

  /**
   * Makes all later fencing tokens higher than {@code floor}. Only a restore or a forget writes
   * this.
   */
  @Code(13)
  record RaiseTokens(long floor) implements Nameless {}

  // ---- other ledgers

  /** Counts a kind as exact. Needs level 4. */
  @Code(68)
  record DeclareExact(String kind) implements Nameless {}

  /** Overrides the rate or the cap of a key. This change and the next need level 4. */
  @Code(66)
  record SetLimit(Limit limit) implements Nameless {}

  /** Removes the overrides of a key. */
  @Code(67)
  record ResetLimit(String key) implements Nameless {}

  /** Grants a permit to the task of another ledger, unless its limit is reached. */
  @Code(18)
  record Grant(String ticket) implements Change {}

  /** Gives back the unused permit that another ledger has granted to a task. */
  @Code(19)
  record YieldPermit(String id) implements OfTask {}

  /**
   * Applies letters of another ledger that this ledger has not seen yet; from level 2 on, a lot.
   */
  @Code(20)
  record Deliver(Letter.Batch letters) implements Nameless {}

  /** Drops the letters that another ledger has confirmed. */
  @Code(21)
  record Delivered(int ledger, long lastLetter) implements Nameless {}

  // ---- from level 2 on

  /**
   * Works like {@link YieldPermit} for a task that no worker can run. Until a worker wants the
   * task, it gets a permit only if no other task needs one.
   */
  @Code(29)
  record Shelve(String id) implements OfTask {}

  /** Records that the tasks which a group has now must be cancelled. */
  @Code(30)
  record CancelGroup(String name) implements Change {}

  /** Records that the tasks of a group below an order are cancelled. */
  @Code(31)
  record GroupCancelled(String name, long order) implements Change {}

  /** Sets the disk space beyond which successors get no large results. */
  @Code(32)
  record BoundResults(long bytes) implements Nameless {}

  /** Records that nothing works any more in the last run of a stopped task. */
  @Code(33)
  record RunEnded(String id, long token) implements OfTask {}

  /** Cancels a failed workflow, so that it cleans up. */
  @Code(34)
  record CancelFailed(String id) implements OfTask {}

  /** Does what a time has made due for a task with a key, a tenant or several limits. */
  @Code(35)
  record Revisit(String id) implements OfTask {}

  /** Takes its key from a failed task, so that the next task runs. */
  @Code(36)
  record Skip(String id) implements OfTask {}

  /** Queues a signal, and first adds its task if no open one has the id. */
  @Code(38)
  record SignalOrStart(String id, TaskContent content, HistoryEntry signal, String signalId)
      implements OfTask {}

  /** Stores a piece of a large value, which counts for a kind until a task uses it. */
  @Code(39)
  record PutPiece(String kind, LargeValue.Piece piece) implements Nameless {}

  /** Deletes a large value that nothing uses. */
  @Code(40)
  record DropValue(LargeValue value) implements Nameless {}

  /**
   * Drops an archived task that has this {@link TaskRecord#order}. Its id stays known for as long
   * as any other.
   */
  @Code(41)
  record DropArchived(String id, long order) implements OfTask {}

  @Code(42)
  record SetRetention(KindRetention retention) implements Nameless {}

  @Code(58)
  record SetCompat(String kind, Compat compat) implements Nameless {}

  /** Drains a program outside the mesh, or ends that. Needs level 4. */
  @Code(59)
  record SetDrained(String worker, boolean isDrained) implements Nameless {}

  /** Carries out an operator's repair, once for each {@code call}. */
  @Code(43)
  record RepairTask(String id, String call, Repair repair) implements OfTask {}

  // ---- from level 3 on

  /** Deletes the state of a key that has no head, if that state has this version. */
  @Code(50)
  record DeleteKeyState(String key, long version) implements Change {}

  /**
   * Awards and completes a task that a worker has run in a batch, if that task is now the head of
   * its key, has this {@link TaskRecord#order}, and has nothing but its key in its history.
   *
   * @param seen the digest of the state that the run has seen, which the key must have
   * @param next the state that the run has set
   */
  @Code(54)
  record EndInBatch(
      String id, long order, WorkerId worker, LargeValue seen, Optional<Bytes> next, Bytes result)
      implements OfTask {}

  /** Works like {@link Reopen}, and notes the caller's name. */
  @Code(55)
  record ReopenBy(String id, String caller) implements OfTask {}

  /** Works like {@link CancelFailed}, and notes the caller's name. */
  @Code(56)
  record CancelFailedBy(String id, String caller) implements OfTask {}

  /** Works like {@link CancelGroup}, and keeps the caller's name for the ends of the tasks. */
  @Code(57)
  record CancelGroupBy(String name, String caller) implements Change {}

  // ---- from level 4 on

  /** Makes a team known, or changes its quotas. */
  @Code(70)
  record SetTeam(Team team) implements Nameless {}

  /**
   * Drops the first kept page if it has this number, and moves its tasks to the archive.
   *
   * @param loser the team whose tasks go with the page
   */
  @Code(71)
  record ClearPage(int page, Optional<String> loser) implements Nameless {}

  /** Works like {@link End} for a run that says that nothing is left to stop or to undo. */
  @Code(60)
  record EndSettled(String id, long token, TaskRecord.End end) implements OfTask {}

  /**
   * Works like {@link Signal}, {@link QueueSignal} or {@link SignalOrStart} for a signal with
   * headers. The verdict on a repeat is {@code REPEATED}.
   *
   * @param signalId the sender's id, or that of a delivery
   */
  @Code(65)
  record Post(
      String id,
      HistoryEntry signal,
      Optional<String> signalId,
      Headers headers,
      Optional<TaskContent> start)
      implements OfTask {}

  // ---- from level 5 on

  /** Adds a task, also in the place of an ended one, unless the request's id is known. */
  @Code(76)
  record StartAgain(String id, TaskContent content, String requestId) implements OfTask {}

  /**
   * Stops a run, and lets its task run again with more signals of its backlog.
   *
   * @param signal the entry that the next run needs; empty for all signals
   */
  @Code(72)
  record WidenWindow(String id, long token, Optional<String> signal) implements OfTask {}

  /** Ends a failed try without counting it, and parks the task. */
  @Code(73)
  record WaitForFix(String id, long token, String error, Cause cause) implements OfTask {
    /** The order is part of the binary form. */
    public enum Cause {
      FAILURE,
      WRONG_VERSION,
      LOST_WORKERS
    }
  }

  /** Lets a parked task get a worker. */
  @Code(74)
  record TryAgain(String id) implements OfTask {}

  /**
   * Forgets one lot of the ids that a kind's early deleted tasks have left, oldest first.
   *
   * @param upTo the latest end to forget
   */
  @Code(77)
  record ForgetIds(String kind, long upTo) implements Change {}

  // ---- only in the logs and backups of release 0.2

  /** Stores a finished step. */
  @Code(10)
  record Release02Step(String id, long token, HistoryEntry step) implements OfTask {}

  /** Opens a failed task again from the record that the leader has read. */
  @Code(6)
  record Release02Reopen(String id, TaskRecord record) implements OfTask {}
}
