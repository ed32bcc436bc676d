package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.bids.WorkerAccounts;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Forgetting;
import dev.mesh.protocols.tasks.books.TaskListener;
import dev.mesh.protocols.tasks.caller.LedgerCalls;
import dev.mesh.protocols.tasks.calls.CallHandler;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.EndedRuns;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Schedules the tasks of a ledger at the peer that leads it: accepts calls, awards tasks to
 * workers, and decides what goes into the ledger's log. A desk exists only in memory; the next
 * leader creates a new desk from the {@link LedgerState}. A pure state machine, not thread-safe.
 * {@link LedgerClock} has its times.
 *
 * <p>Every change takes the same path. The change is added to the current draft of a log entry.
 * {@link #takeEntry} hands that entry to the log. When the entry is committed, {@link #committed}
 * runs the follow-up action of each change, such as an answer to the caller or an order to a
 * worker.
 *
 * <p>The rules lie on the floors below, and the first class of each has its map:
 *
 * <ul>
 *   <li>what a call does: {@link CallHandler};
 *   <li>which worker gets a task, and what follows its run: {@link Dispatch};
 *   <li>the workers, their scores and their rests: {@link dev.mesh.protocols.tasks.bids.Market};
 *   <li>entries, space and retention: {@link Books}.
 * </ul>
 *
 * <p>{@link Queues} knows which tasks are next, and {@link LedgerState} decides which awards and
 * results count.
 */
public final class Desk {
  /**
   * The interval of the checks for lost workers. A check also runs whenever a worker joins, fails
   * or stops.
   */
  private static final long CHECK_INTERVAL_MILLIS = 1_000;

  /**
   * Work for the host of a desk.
   *
   * @param answers the answers by calling peer. They leave through an {@link AnswerGate}
   * @param orders the orders to send, by worker
   * @param reads the answers that need the disk
   * @param mail the letters for other ledgers, by their numbers. The host sends each batch in a
   *     {@link Call.Deliver}, and passes the answer to {@link #delivered}
   */
  public record Output(
      Map<PeerId, List<Answer>> answers,
      Map<PeerId, Orders> orders,
      List<AnswerQueue.Read> reads,
      Map<Integer, Letter.Batch> mail) {}

  /**
   * The sessions of programs outside the mesh.
   *
   * @param inUse the sessions that hold tasks; if any of these sessions have ended, the host passes
   *     them to {@link #sessionsEnded}
   * @param unused the sessions that were opened for a single claim and no longer hold a task; the
   *     host closes these sessions
   */
  public record Sessions(Set<String> inUse, Set<String> unused) {}

  private final LedgerState state;
  private final Books books;
  private final LedgerClock clock;
  private final Drafts drafts;
  private final Dispatch dispatch;
  private final WorkerAccounts workers;
  private final Forgetting forgetting;
  private final CallHandler calls;
  private WorkerLiveness latestPresent = WorkerLiveness.NONE;
  private long checkAt;

  /**
   * Creates the desk of a replica that has become the leader. The desk follows the state until
   * {@link #close}.
   *
   * @param state the ledger's state, which must have applied all entries of earlier leaders
   * @param ring the hash ring of the peers, used for tasks that are placed by hash
   */
  public Desk(
      LedgerState state,
      LedgerId ledger,
      DeskSettings settings,
      HashPlacement ring,
      RandomSource random,
      Moment now) {
    this.state = state;
    books = Books.open(state, ledger, settings, new Listener(), now);
    clock = books.clock();
    drafts = books.drafts();
    dispatch = Dispatch.open(books, ring, random);
    workers = dispatch.markets().peers();
    forgetting = new Forgetting(books);
    calls = new CallHandler(books, dispatch, forgetting);
  }

  /** Ends the desk of a replica that no longer leads. */
  public void close() {
    state.stopListening();
  }

  /**
   * Returns whether {@link #tick} has nothing to do: no task is open, no entry is uncommitted, no
   * letter is under way, and nobody waits for tasks or permits.
   */
  public boolean isIdle() {
    return state.kinds().openTasks() == 0
        && books.queues().lines() == 0
        && drafts.isEmpty()
        && !state.hasWorkLeft()
        && dispatch.chores().isIdle()
        && state.defects().counts().isEmpty()
        && dispatch.results().lastWaits().isEmpty()
        && calls.isIdle();
  }

  // ---- a final backup

  /**
   * Notes the stage of the {@link MeshSeal}. A draining mesh pauses all kinds. In a sealed mesh the
   * desk only answers reads: it drops changes and results, which their senders repeat, and lets its
   * chores wait, so that its drafts do not grow.
   */
  public void updateSeal(MeshSeal.Stage stage) {
    if (books.pauses().updateSeal(stage)) {
      dispatch.markets().update();
    }
  }

  public boolean isMeshSealed() {
    return books.pauses().isMeshSealed();
  }

  // ---- time

  /**
   * Runs all timers that are due. Call it about ten times a second while the desk is not idle.
   *
   * @param present the live, failed and stopped workers
   * @return the sessions that the host has to check; present about once a second, and empty
   *     otherwise
   */
  public Optional<Sessions> tick(WorkerLiveness present, Moment time) {
    clock.advance(time);
    long now = clock.steady();
    dispatch.queue().tick(now);
    dispatch.queue().assign();
    calls.tick(now);
    if (isMeshSealed()) {
      return Optional.empty();
    }
    dispatch.stopOverdue(now);
    dispatch.fixTries().tick(now);
    dispatch.results().lastWaits().tick(now);
    if (drafts.isEmpty() && state.isStalled()) {
      drafts.next();
    }
    boolean changed = !present.equals(latestPresent);
    if (changed || now >= checkAt) {
      latestPresent = present;
      checkAt = now + (changed ? Awards.STOPPED_AFTER_MILLIS : CHECK_INTERVAL_MILLIS);
      if (workers.updatePresent(present)) {
        dispatch.markets().update();
      }
      books.queues().dropEmpty();
      dispatch.markets().tidy();
      workers.present().forEach(WorkerAccount::checkSilence);
      Set<String> inUse = dispatch.awards().check(present, now);
      return Optional.of(new Sessions(inUse, dispatch.claims().takeUnusedSessions(inUse)));
    }
    return Optional.empty();
  }

  /** Sets the time of the next entry, which starts the tasks that are due by then. */
  public void advance(Moment time) {
    clock.advance(time);
  }

  /**
   * Returns the time until a sleep, a pause or a deadline ends, in ms, or {@link Long#MAX_VALUE}.
   * The host then calls {@link #advance} and {@link #takeEntry}, without waiting for a tick. A
   * ledger with very many lines leaves its timers to the ticks.
   */
  public long millisUntilDue() {
    return books.queues().millisUntilDue();
  }

  /** Takes back the tasks that programs outside the mesh held under these sessions. */
  public void sessionsEnded(Set<String> ended) {
    dispatch.awards().loseSessions(ended);
  }

  /**
   * Drops ended tasks that are too old or take too much space. Call this now and then, also while
   * the desk is idle.
   */
  public void forgetOld(Moment time) {
    clock.advance(time);
    dispatch.markets().tidy();
    if (!isMeshSealed()) {
      forgetting.run();
    }
  }

  /**
   * Updates the free space on this peer's disk, which bounds the open tasks by default. Ended tasks
   * give way to them.
   */
  public void updateFreeDisk(long bytes) {
    long ended = state.attachments().space().allKept() - state.blockedHeads().total().attachments();
    books.shares().updateFreeDisk(bytes + ended * books.ledger().count());
  }

  /**
   * Notes the feature level of the mesh. A ledger reaches a level only with an entry, so an idle
   * one writes an entry if it has keys to count. Call this now and then.
   */
  public void updateLevel(int level) {
    if (Behaviour.KEY_SPACE.isAt(level)
        && !state.has(Behaviour.KEY_SPACE)
        && drafts.isEmpty()
        && state.hasUncountedKeys()) {
      drafts.next();
    }
  }

  // ---- entries

  /** Returns the next entry for the log, if there is one. The host proposes it at once. */
  public Optional<Bytes> takeEntry() {
    return takeEntry(Long.MAX_VALUE);
  }

  /**
   * Works like {@link #takeEntry()}, this long after the last entry, but keeps an entry that {@link
   * #canLinger} until {@link Drafts#LINGER_NANOS} have passed.
   */
  public Optional<Bytes> takeEntry(long sinceLastNanos) {
    if (isMeshSealed()) {
      return Optional.empty();
    }
    dispatch.chores().run();
    dispatch.queue().assign();
    calls.uploads().run();
    // The next leader must learn of a jump of the clock, even if nothing else happens.
    if (drafts.isEmpty() && (state.hasWorkLeft() || clock.hasJumpedSince(state.stamp()))) {
      drafts.next();
    }
    dispatch.chores().boundResults(books.shares().withReserve());
    return sinceLastNanos < Drafts.LINGER_NANOS && canLinger()
        ? Optional.empty()
        : drafts.take(clock.stamp(), books.ledger());
  }

  /** Returns whether there is a next entry, and it may wait for more changes. */
  public boolean canLinger() {
    return drafts.canLinger() && !state.hasWorkLeft();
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

  /**
   * Runs the follow-up actions of the oldest proposed entry. Call this when that entry is committed
   * and the state has applied it.
   *
   * @param verdicts the result of {@link LedgerState#apply}
   */
  public void committed(Bytes verdicts) {
    drafts.committed(verdicts, fault -> books.endings().reportFault("", fault));
    calls.readers().committed();
  }

  /** Returns the answers, orders and other work that have accumulated since the last call. */
  public Output takeOutput() {
    return new Output(
        books.answers().takeAnswers(),
        workers.takeOrders(),
        books.answers().takeReads(),
        calls.mail().take());
  }

  /** Returns the rules that have thrown since the last call, for the log. */
  public List<TaskFaultException> takeFaults() {
    return books.endings().takeFaults();
  }

  /**
   * Returns the runs that have ended at each peer since the last call, for the peer's reputation.
   */
  public Map<PeerId, EndedRuns> takeRuns() {
    return dispatch.results().takeRuns();
  }

  // ---- calls

  /** Processes a call from an application. */
  public void receive(PeerId caller, Call call, Moment time) {
    clock.advance(time);
    if (isMeshSealed() && call instanceof Call.Change) {
      return;
    }
    try {
      if (LedgerCalls.bytesOf(call) == 0 || !drafts.isCongested()) {
        calls.receive(caller, call);
      }
    } catch (RuntimeException e) {
      books.answers().refuse(caller, call, Reason.INVALID, books.endings().reportFault("", e));
    }
  }

  /**
   * Lets the signals go on that wait for the next report of a run, for a host whose calls cannot
   * wait.
   */
  public void releaseSignals() {
    dispatch.results().lastWaits().tick(Long.MAX_VALUE);
  }

  /** Processes the answer of another ledger to letters from this one. */
  public void delivered(int otherLedger, Answer.Delivered answer) {
    calls.mail().delivered(otherLedger, answer.lastLetter());
  }

  // ---- workers

  /** Updates the hash ring that places tasks. */
  public void updateRing(HashPlacement newRing) {
    workers.updateRing(newRing);
    dispatch.markets().update();
  }

  /**
   * Processes a worker's report.
   *
   * @param reputation the reputation of the peer, 0 to 1
   */
  public void receive(WorkerReport report, double reputation, Moment time) {
    clock.advance(time);
    if (workers.register(report)) {
      dispatch.awards().loseBefore(report.worker());
      dispatch.markets().update();
    }
    workers.find(report.worker()).ifPresent(worker -> receive(worker, report, reputation));
  }

  private void receive(WorkerAccount worker, WorkerReport report, double reputation) {
    if (worker.update(report, reputation)) {
      dispatch.markets().update();
    }
    if (isMeshSealed()) {
      return;
    }
    if (!drafts.isCongested()) {
      report.results().forEach(result -> dispatch.results().receive(worker, result));
    }
    report
        .running()
        .forEach(running -> dispatch.awards().onRunning(worker, running, clock.steady()));
    for (WorkerReport.Returned it : report.returned()) {
      dispatch
          .awards()
          .giveBack(
              it.id(),
              it.token(),
              false,
              it.why(),
              () -> dispatch.results().stopped().runEnded(it.id(), it.token(), () -> {}));
    }
  }

  /** Tells all that wait for a task, or keep something for it, of its committed changes. */
  private final class Listener implements TaskListener {
    @Override
    public void ended(TaskRecord task, End end, boolean hasSteps) {
      dispatch.awards().ended(task);
      dispatch.queue().ended(task);
      calls.ended(task, end, hasSteps);
    }

    @Override
    public void changed(String id) {
      calls.readers().changed(id);
    }
  }
}
