package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Orders;
import dev.mesh.protocols.tasks.WorkerReport;
import dev.mesh.protocols.tasks.desk.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.EndedTasks;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.TaskSpec;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Schedules the tasks of the mesh at the peer that leads the ledger: accepts calls, awards tasks to
 * workers, and decides what goes into the ledger's log. A desk exists only in memory; the next
 * leader creates a new desk from the {@link LedgerState}. A pure state machine, not thread-safe.
 * Times are wall clock milliseconds.
 *
 * <p>Every change takes the same path. The change is added to the current draft of a log entry.
 * {@link #takeEntry} hands that entry to the log. When the entry is committed, {@link #committed}
 * runs the follow-up action of each change, such as an answer to the caller or an order to a
 * worker.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>what a call does: {@link CallHandler};
 *   <li>whether a new task is accepted: {@link Submissions};
 *   <li>what a task waits for: {@link TaskQueue};
 *   <li>which worker gets a task: {@link WaitingTasks}, or {@link Claims} for programs outside the
 *       mesh;
 *   <li>whether a failed task is retried: {@link Results};
 *   <li>what happens to a dead peer's tasks: {@link Awards};
 *   <li>which results are accepted: {@link LedgerState#end}.
 * </ul>
 */
public final class Desk {
  /**
   * The interval of the checks for lost workers. A check also runs whenever a worker joins, fails
   * or stops.
   */
  private static final long CHECK_INTERVAL_MILLIS = 1_000;

  /**
   * Ended tasks are stored in pages, and the tasks of one retention period are spread over at least
   * this many pages. A page is dropped as a whole, so a task may be kept up to 10% longer than the
   * retention period.
   */
  private static final int PAGES_PER_RETENTION = 10;

  /**
   * The maximum number of dropped tasks whose ids the ledger remembers. Each id takes heap space at
   * every replica.
   */
  static final int MAX_DROPPED_IDS = 500_000;

  /**
   * Work for the host of a desk.
   *
   * @param answers the answers to send, by calling peer
   * @param orders the orders to send, by worker
   * @param lookups reads of ended tasks, which may be on disk
   */
  public record Output(
      Map<PeerId, List<Answer>> answers, Map<PeerId, Orders> orders, List<Lookup> lookups) {}

  /** A read of ended tasks. The host sends the answer to the caller. */
  public sealed interface Lookup {
    PeerId caller();

    /** Finds the record of a task on a page. */
    record Find(PeerId caller, Call call, String id, int page) implements Lookup {}

    /**
     * Adds ended tasks to a list.
     *
     * @param open the open tasks that match, in the order of their ids
     */
    record AddEnded(PeerId caller, Call.ListTasks call, List<TaskView> open) implements Lookup {}
  }

  /**
   * The sessions of programs outside the mesh.
   *
   * @param inUse the sessions that hold tasks; if any of these sessions have ended, the host passes
   *     them to {@link #sessionsEnded}
   * @param unused the sessions that were opened for a single claim and no longer hold a task; the
   *     host closes these sessions
   */
  public record Sessions(Set<String> inUse, Set<String> unused) {}

  /** The number of successful and failed runs at a worker. */
  public record RunCounts(int successes, int failures) {
    RunCounts plus(RunCounts more) {
      return new RunCounts(successes + more.successes, failures + more.failures);
    }
  }

  private final LedgerState state;
  private final DeskSettings settings;
  private final TaskQueue queue;
  private final Awards awards;
  private final Replies replies;
  private final CallHandler calls;
  private final Results results;
  private final WorkerAccounts workers = new WorkerAccounts();

  private final Timers deadlines = new Timers();
  private final Drafts drafts = new Drafts();

  private HashPlacement ring;
  private long now;
  private WorkerLiveness latestPresent = WorkerLiveness.NONE;
  private long checkAt;

  /**
   * Creates the desk of a replica that has become the leader.
   *
   * @param state the ledger's state, which must have applied all entries of earlier leaders
   * @param ring the hash ring of the peers, used for tasks that are placed by hash
   */
  public Desk(
      LedgerState state, DeskSettings settings, HashPlacement ring, RandomSource random, long now) {
    this.state = state;
    this.settings = settings;
    this.ring = ring;
    this.now = Math.max(now, state.time());
    this.queue = new TaskQueue(this, state, ring);
    this.awards = new Awards(this, state, queue, settings.lostAfterMillis());
    this.results = new Results(this, state, queue, settings, random);
    this.replies = new Replies(state, queue, awards);
    this.calls =
        new CallHandler(this, state, settings.maxOpenBytes(), queue, awards, results, replies);
    restore(TaskRecord::isHeld, queue::restoreHeld);
    restore(task -> !task.isHeld(), queue::add);
  }

  private void restore(Predicate<TaskRecord> which, BiConsumer<TaskRecord, TaskSpec> restore) {
    for (TaskRecord task : state.openTasks()) {
      if (which.test(task)) {
        TaskSpec spec = task.content().readSpec();
        deadlines.add(spec.deadline(), task.id());
        restore.accept(task, spec);
      }
    }
  }

  /**
   * Returns whether {@link #tick} has nothing to do: no task is open, no entry is uncommitted, and
   * nobody waits for tasks.
   */
  public boolean isIdle() {
    return state.openTasks().isEmpty() && drafts.isEmpty() && calls.isIdle();
  }

  long now() {
    return now;
  }

  // ---- time

  /**
   * Runs all timers that are due. Call it about ten times a second while the desk is not idle.
   *
   * @param present the live, failed and stopped workers
   * @return the sessions that the host has to check; present about once a second, and empty
   *     otherwise
   */
  public Optional<Sessions> tick(WorkerLiveness present, long time) {
    advanceTime(time);
    queue.tick(now);
    deadlines.fire(now, id -> state.openTask(id).filter(this::isExpired).ifPresent(this::expire));
    deadlines.dropEnded(state);
    calls.tick(now);
    boolean changed = !present.equals(latestPresent);
    if (changed || now >= checkAt) {
      latestPresent = present;
      checkAt = now + (changed ? Awards.STOPPED_AFTER_MILLIS : CHECK_INTERVAL_MILLIS);
      if (workers.updatePresent(present)) {
        updateWaiting();
      }
      Set<String> inUse = awards.check(present, now);
      return Optional.of(new Sessions(inUse, calls.takeUnusedSessions(inUse)));
    }
    return Optional.empty();
  }

  /** Takes back the tasks that programs outside the mesh held under these sessions. */
  public void sessionsEnded(Set<String> ended) {
    awards.loseSessions(ended);
  }

  /** Updates the time, which never goes back even if the clock does. */
  private void advanceTime(long time) {
    now = Math.max(now, time);
  }

  /**
   * Returns whether a task has expired. The check is needed because the timer that fired may belong
   * to an earlier task with the same id.
   */
  private boolean isExpired(TaskRecord task) {
    return task.content().readSpec().deadline() <= now;
  }

  private void expire(TaskRecord task) {
    end(task, 0, new End(Status.EXPIRED, Bytes.EMPTY, 0, now), verdict -> awards.revoke(task));
  }

  /**
   * Drops ended tasks that are too old or take too much space. Their ids stay known for twice the
   * retention period, up to a limit of about {@value #MAX_DROPPED_IDS} ids. Call this now and then,
   * also while the desk is idle.
   */
  public void forgetOld(long time) {
    advanceTime(time);
    EndedTasks ended = state.ended();
    if (ended.firstEnd() > 0
        && ended.firstEnd() < now - settings.retentionMillis() / PAGES_PER_RETENTION) {
      Draft draft = draft();
      draft.entry.endPage(ended.number());
      draft.then(verdict -> {});
    }
    int kept =
        Math.max(
            ended.firstPageAfter(now - settings.retentionMillis()),
            ended.firstPageWithin(settings.maxEndedBytes()));
    int recent = Math.min(kept, ended.firstPageAfter(now - 2 * settings.retentionMillis()));
    int known = Math.max(recent, ended.pageBefore(kept, MAX_DROPPED_IDS));
    if (kept > ended.firstKept() || known > ended.firstKnown()) {
      Draft draft = draft();
      draft.entry.forget(kept, known);
      draft.then(verdict -> {});
    }
  }

  // ---- entries

  Draft draft() {
    return drafts.latest(now);
  }

  /** Returns the next entry for the log, if there is one. The host proposes it at once. */
  public Optional<Bytes> takeEntry() {
    queue.assign();
    calls.assignClaimed();
    return drafts.take();
  }

  /** Puts back the entry that was taken last, because the log has no room for it now. */
  public void putBack() {
    drafts.putBack();
  }

  /**
   * Returns whether the host should take the next entry now, this long after it took the last one.
   */
  public boolean isEntryDue(long sinceLastNanos) {
    return drafts.isDue(sinceLastNanos);
  }

  /** Returns the number of entries in the log that are not committed yet. */
  public int uncommittedEntries() {
    return drafts.proposed();
  }

  /**
   * Runs the follow-up actions of the oldest proposed entry. Call this when that entry is committed
   * and the state has applied it.
   *
   * @param verdicts the result of {@link LedgerState#apply}
   */
  public void committed(Bytes verdicts) {
    drafts.committed(verdicts);
  }

  /** Returns the answers, orders and other work that have accumulated since the last call. */
  public Output takeOutput() {
    return new Output(replies.takeAnswers(), workers.takeOrders(), replies.takeLookups());
  }

  /**
   * Returns the runs that have ended at each peer since the last call, for the peer's reputation.
   */
  public Map<PeerId, RunCounts> takeRuns() {
    return results.takeRuns();
  }

  // ---- calls

  /** Processes a call from an application. */
  public void receive(PeerId caller, Call call, long time) {
    advanceTime(time);
    calls.receive(caller, call);
  }

  /**
   * Runs a failed task again.
   *
   * @param failed the task's record, which the host has looked up
   */
  public void reopen(PeerId caller, Call.Retry call, TaskRecord failed, long time) {
    advanceTime(time);
    calls.reopen(caller, call, failed);
  }

  /** Returns the error message for a task id that is already in use. */
  public static String conflict(String id) {
    return Submissions.conflict(id);
  }

  // ---- placement

  /** Sends an accepted task to its worker, or queues the task if no worker was chosen. */
  void accepted(TaskRecord task, TaskSpec spec) {
    deadlines.add(spec.deadline(), task.id());
    place(task, spec);
  }

  private void place(TaskRecord task, TaskSpec spec) {
    if (task.isHeld()) {
      worker(task.award().orElseThrow().worker()).ifPresent(worker -> worker.award(task));
    } else {
      queue.add(task, spec);
    }
  }

  // ---- workers

  Optional<WorkerAccount> worker(WorkerId id) {
    return workers.find(id);
  }

  Optional<WorkerAccount> presentWorker(PeerId peer) {
    return workers.present().stream().filter(worker -> worker.peer().equals(peer)).findFirst();
  }

  /** Updates the hash ring that places tasks. */
  public void updateRing(HashPlacement newRing) {
    ring = newRing;
    updateWaiting();
  }

  /** Matches the waiting tasks with workers again, because other workers may take them now. */
  void updateWaiting() {
    queue.updateWorkers(workers.present(), ring);
  }

  /**
   * Processes a worker's report.
   *
   * @param reputation the reputation of the peer, 0 to 1
   */
  public void receive(WorkerReport report, double reputation, long time) {
    advanceTime(time);
    if (workers.register(report)) {
      awards.loseBefore(report.worker());
      updateWaiting();
    }
    workers.find(report.worker()).ifPresent(worker -> receive(worker, report, reputation));
  }

  private void receive(WorkerAccount worker, WorkerReport report, double reputation) {
    if (worker.update(report, reputation)) {
      updateWaiting();
    }
    report.results().forEach(result -> results.receive(worker, result));
    report.running().forEach(running -> awards.onRunning(worker, running, now));
    report.returned().forEach(it -> awards.giveBack(it.id(), it.token(), false, it.why()));
  }

  /**
   * Ends a task.
   *
   * @param token the fencing token of the award that led to this end; 0 for other causes, such as a
   *     deadline
   * @param then the action to run when the entry is committed, even if the task had already ended
   *     in another way
   */
  void end(TaskRecord task, long token, End end, AfterCommit then) {
    Draft draft = draft();
    draft.entry.end(task.id(), token, end);
    draft.then(
        verdict -> {
          then.run(verdict);
          if (verdict == Verdict.DONE) {
            awards.ended(task);
            calls.ended(task.ended(end));
            queue.ended(task);
          }
        });
  }
}
