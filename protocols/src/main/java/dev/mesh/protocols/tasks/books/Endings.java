package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshException;
import dev.mesh.protocols.tasks.books.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the ends of tasks. That includes a task at which a rule of the leader has thrown: it fails
 * with that reason and can be retried, so the defect stops no other task.
 */
public final class Endings {
  /** The most faults that wait for the host; further ones repeat these. */
  private static final int MAX_KEPT = 16;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final TaskListener listener;
  private final LedgerState state;
  private List<TaskFaultException> unreported = new ArrayList<>();

  /**
   * Counts the committed signals. One may reach a task between the draft of its end and that end.
   */
  private long signals;

  Endings(LedgerState state, LedgerClock clock, Drafts drafts, TaskListener listener) {
    this.clock = clock;
    this.drafts = drafts;
    this.listener = listener;
    this.state = state;
  }

  /**
   * Ends a task.
   *
   * @param token the fencing token of the award that led to this end; 0 for other causes, such as a
   *     deadline
   * @param then the action to run when the entry is committed, even if the task had already ended
   *     in another way
   */
  public void end(TaskRow task, long token, End end, AfterCommit then) {
    end(task, token, end, false, then);
  }

  public void signalled() {
    signals++;
  }

  /** Ends a task that may get entries in its history at the same time. */
  public void end(TaskRow row, long token, End end, boolean hasNewSteps, AfterCommit then) {
    write(row, new Change.End(row.id(), token, end), end, hasNewSteps, then);
  }

  /** Ends an exact task whose run has stopped and undone its work. */
  public void endSettled(TaskRow row, long token, End end, AfterCommit then) {
    write(row, new Change.EndSettled(row.id(), token, end), end, true, then);
  }

  private void write(TaskRow row, Change change, End end, boolean hasNewSteps, AfterCommit then) {
    TaskRecord task = row.record();
    // A report of the run may be committed before a cancel, a deadline or a time-out.
    boolean mayReport = end.status() != Status.COMPLETED && task.award().isPresent();
    boolean hasSteps =
        hasNewSteps || mayReport || row.unreadBytes() > 0 || !task.history().entries().isEmpty();
    long copied =
        end.status() == Status.FAILED || end.status() == Status.COMPLETED
            ? task.history().sharedBytes()
            : 0;
    Draft draft =
        drafts.latestWithParent(row, end.output().length() + copied + drafts.workOfPassingOn(row));
    draft.entry.add(change);
    long signalsBefore = signals;
    draft.then(verdict -> {
      then.run(verdict);
      if (verdict == Verdict.DONE) {
        listener.ended(task, end, hasSteps || signals != signalsBefore);
      }
    });
  }

  // ---- faults

  /** Records a fault, and returns what users are told of it. An error of the store is no fault. */
  public String reportFault(String task, RuntimeException cause) {
    if (cause instanceof MeshException) {
      throw cause;
    }
    TaskFaultException fault = new TaskFaultException(task, cause);
    if (unreported.size() < MAX_KEPT) {
      unreported.add(fault);
    }
    String what = fault.getMessage();
    return "the mesh's own program is at fault, and its data is sound: %s; report this with the log of the ledger's leader"
        .formatted(what.substring(0, Math.min(what.length(), 1_000)));
  }

  /**
   * Runs a rule that moves a task on, and lets the task fail if the rule throws.
   *
   * @param token see {@link #end}
   * @param otherwise runs when that failure is committed
   */
  public void guard(String task, long token, Runnable rule, AfterCommit otherwise) {
    try {
      rule.run();
    } catch (RuntimeException e) {
      fail(task, token, reportFault(task, e), otherwise);
    }
  }

  /** Lets a task fail without looking at it, because a rule has thrown at that. */
  private void fail(String id, long token, String error, AfterCommit then) {
    End end = new End(Status.FAILED, Bytes.utf8(error), 0, clock.wall());
    Draft draft = drafts.latest(state.bounds().lotBytes());
    draft.entry.add(new Change.End(id, token, end));
    draft.then(verdict -> {
      then.run(verdict);
      if (verdict == Verdict.DONE) {
        state.findBrief(id).ifPresent(it -> listener.ended(it.record(), end, true));
      }
    });
  }

  public List<TaskFaultException> takeFaults() {
    List<TaskFaultException> taken = unreported;
    unreported = new ArrayList<>();
    return taken;
  }
}
