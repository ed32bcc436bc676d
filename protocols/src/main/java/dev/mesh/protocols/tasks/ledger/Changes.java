package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The changes that a {@link LedgerEntry} can contain. Each method returns the outcome of the
 * change. Times of waits are by the steady clock, see {@link Stamp}.
 */
public interface Changes extends OldChanges {
  /** Begins an entry that a leader has stamped. */
  void begin(Stamp stamp, LedgerId ledger);

  /**
   * Applies a change that was read, which calls one of the methods below.
   *
   * @param task the id of the task that the change names; empty text if it names none
   */
  Verdict apply(String task, Function<Changes, Verdict> change);

  /**
   * Adds a task, and awards (assigns) it at once to the worker {@code winner}, if present.
   *
   * @param isNew whether the leader has made sure that no task has this id, which spares the other
   *     replicas a read from disk
   */
  Verdict submit(String id, TaskContent content, Optional<WorkerId> winner, boolean isNew);

  /** Awards a waiting task, unless it sleeps or its limit is reached. */
  Verdict award(String id, WorkerId winner);

  /** Works like {@link #award}, but does not move a fair line on. From level 2 on. */
  Verdict awardOutOfTurn(String id, WorkerId winner);

  /**
   * Does what a time has made due for a task with a key, a tenant or several limits. From level 2
   * on.
   */
  Verdict revisit(String id);

  /** Takes its key from a failed task, so that the next task runs. From level 2 on. */
  Verdict skip(String id);

  /** Records when the handler of a task with a rate limit has started, by the wall clock. */
  Verdict started(String id, long token, long startedAt);

  /**
   * Ends a task.
   *
   * @param token the fencing token of the award that led to this end; 0 for other causes
   */
  Verdict end(String id, long token, End end);

  /** Records a failure of the handler, and lets the task wait until {@code notBefore}. */
  Verdict retry(String id, long token, String error, long notBefore);

  /**
   * Lets a task wait again after its worker has returned it or was lost.
   *
   * @param lost whether the worker was lost while it ran the task
   */
  Verdict giveBack(String id, long token, boolean lost, String why);

  /** Records that nothing works any more in the last run of a stopped task. From level 2 on. */
  Verdict runEnded(String id, long token);

  /** Cancels a failed workflow, so that it cleans up. From level 2 on. */
  Verdict cancelFailed(String id);

  /** Adds the timers that are over to the history, and carries out the commands of the handler. */
  Verdict record(String id, long token, List<StepCommand> commands);

  /** Ends the run of a handler, and lets the task start afresh. */
  Verdict continueAsNew(String id, long token, Continuation next);

  /** Lets a task wait for another worker, because the code at its present one cannot run it. */
  Verdict passOn(String id, long token, String why);

  /** Lets the workers that could not run a task try again, because they may have new code. */
  Verdict offerAgain(String id);

  /**
   * Ends the run of a handler that waits. The handler runs again when the wait is over, at {@code
   * until} at the latest.
   */
  Verdict suspend(String id, long token, Wait wait, long until);

  /** Stores the first signal of a name. */
  Verdict signal(String id, Step signal);

  /** Stores a signal behind the others of its name, once for each {@code signalId}. */
  Verdict queueSignal(String id, Step signal, String signalId);

  /**
   * Opens a failed task again. It keeps its finished steps.
   *
   * @param record the task's record, which only entries of data format 4 carry
   */
  Verdict reopen(String id, Optional<TaskRecord> record);

  /** Drops a failed task, unless it was retried since it had this {@link TaskRecord#order}. */
  Verdict dropFailed(String id, long order);

  /**
   * Drops pages of ended tasks. In an entry of data format 4, their failed tasks go with them.
   *
   * @param firstKept the first page that is kept
   * @param firstKnown the first page whose ids are still known
   */
  Verdict forget(int firstKept, int firstKnown);

  /** Deletes some rows of task groups, limits and stopped runs that are over. */
  Verdict sweep();

  /** Ends the current page of ended tasks if it has this number. */
  Verdict endPage(int page);

  /** Pauses or resumes a kind of task. */
  Verdict pause(String kind, boolean paused);

  /** Records that the copies of a call must be dropped. */
  Verdict seal(String call);

  /** Grants a permit to the task of another ledger, unless its limit is reached. */
  Verdict grant(String ticket);

  /** Gives back the unused permit that another ledger has granted to a task. */
  Verdict yieldPermit(String id);

  /**
   * Works like {@link #yieldPermit} for a task that no worker can run. Until a worker wants the
   * task, it gets a permit only if no other task needs one. From level 2 on.
   */
  Verdict shelve(String id);

  /** Records that the tasks which a group has now must be cancelled. From level 2 on. */
  Verdict cancelGroup(String name);

  /** Records that the tasks of a group below an order are cancelled. From level 2 on. */
  Verdict groupCancelled(String name, long order);

  /** Sets the disk space beyond which successors get no large results. From level 2 on. */
  Verdict boundResults(long bytes);

  /**
   * Applies letters of another ledger that this ledger has not seen yet; from level 2 on, a lot.
   */
  Verdict deliver(Letter.Batch letters);

  /** Drops the letters that another ledger has confirmed. */
  Verdict delivered(int ledger, long lastLetter);

  /**
   * Queues a signal, and first adds its task if no open one has the id. This and the following
   * changes need level 2.
   */
  Verdict signalOrStart(String id, TaskContent content, Step signal, String signalId);

  /** Stores a piece of a large value, which counts for a kind until a task uses it. */
  Verdict putPiece(String kind, LargeValue.Piece piece);

  /** Deletes a large value that nothing uses. */
  Verdict dropValue(LargeValue value);

  /**
   * Drops an archived task that has this {@link TaskRecord#order}. Its id stays known for as long
   * as any other.
   */
  Verdict dropArchived(String id, long order);

  Verdict setRetention(KindRetention retention);

  /** Carries out an operator's repair, once for each {@code call}. */
  Verdict repair(String id, Repair repair, String call);
}
