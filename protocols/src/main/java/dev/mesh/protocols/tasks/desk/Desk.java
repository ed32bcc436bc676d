package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.placement.Candidate;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.caller.LedgerCalls;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.heads.Queues;
import dev.mesh.protocols.tasks.history.LedgerBounds;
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
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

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
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>what a call does: {@link CallHandler};
 *   <li>whether a new task is accepted: {@link Submissions}; keys: {@link KeyCalls}, {@link
 *       KeyBatches};
 *   <li>which tasks are next: {@link Queues};
 *   <li>which worker gets a task: {@link WaitingTasks}, or {@link Claims} for programs outside the
 *       mesh;
 *   <li>which worker has cached a history: {@link WorkerCaches}, {@link Reservations};
 *   <li>whether a failed task is retried: {@link Results}; when a run has taken too long: {@link
 *       AttemptTimeouts};
 *   <li>what happens to a dead peer's tasks: {@link Awards};
 *   <li>deadlines, and tasks behind a failed one: {@link Chores};
 *   <li>large values: {@link Uploads}; streams and replies: {@link Readers}; repairs: {@link
 *       OperatorCalls};
 *   <li>how long ended tasks are kept: {@link Forgetting};
 *   <li>the size and the work of an entry: {@link Drafts}; a rule that throws: {@link Endings};
 *   <li>which awards and results are accepted: {@link LedgerState}.
 * </ul>
 */
public final class Desk {
  /**
   * The interval of the checks for lost workers. A check also runs whenever a worker joins, fails
   * or stops.
   */
  private static final long CHECK_INTERVAL_MILLIS = 1_000;

  /** The time after which letters without an answer are sent again. */
  public static final long MAIL_TIMEOUT_MILLIS = 2_000;

  /**
   * Work for the host of a desk.
   *
   * @param answers the answers to send, by calling peer
   * @param orders the orders to send, by worker
   * @param reads the answers that need the disk
   * @param mail the letters for other ledgers, by their numbers. The host sends each batch in a
   *     {@link Call.Deliver}, and passes the answer to {@link #delivered}
   */
  public record Output(
      Map<PeerId, List<Answer>> answers,
      Map<PeerId, Orders> orders,
      List<Read> reads,
      Map<Integer, Letter.Batch> mail) {}

  /** An answer that the host makes on a thread that may block, and then sends to the caller. */
  public record Read(PeerId caller, Supplier<Answer> answer) {}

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

  /** The parts of a desk that calls use. */
  record Parts(
      Queues queues,
      TaskQueue queue,
      Awards awards,
      Results results,
      Chores chores,
      DiskShares shares,
      Replies replies) {}

  private final LedgerState state;
  private final LedgerId ledger;
  private final LedgerClock clock;
  private final Queues queues;
  private final TaskQueue queue;
  private final Awards awards;
  private final Results results;
  private final AttemptTimeouts timeouts;
  private final Chores chores;
  private final DiskShares shares;
  private final Replies replies;
  private final CallHandler calls;
  private final Forgetting forgetting;
  private final KindReport kinds;
  private final MailSender mailSender;
  private final WorkerAccounts workers = new WorkerAccounts();
  private final Drafts drafts;
  private final Endings endings;
  private final KeyBatches batches;
  private final Uploads uploads;
  private final Readers readers;
  private HashPlacement ring;
  private WorkerLiveness latestPresent = WorkerLiveness.NONE;
  private long checkAt;
  private MeshSeal.Stage sealStage = MeshSeal.Stage.OPEN;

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
    this.ledger = ledger;
    this.ring = ring;
    drafts = new Drafts(state);
    endings = new Endings(this, state);
    batches = new KeyBatches(this, state);
    clock = new LedgerClock(state.stamp(), now);
    queues = new Queues(state, clock);
    long maxHeldBytes = settings.maxHeldBytes() / ledger.count();
    queue = new TaskQueue(this, state, maxHeldBytes, queues.of(Line.Purpose.WORKER), ring);
    shares = new DiskShares(state.kinds(), settings, ledger.count());
    results = new Results(this, state, settings, new ChildRoom(state, shares, queues), random);
    timeouts = new AttemptTimeouts(this, state, results);
    awards = new Awards(this, state, queue, settings.lostAfterMillis());
    chores = new Chores(this, state, awards, queues);
    replies = new Replies(state, queue, awards);
    uploads = new Uploads(this, state, shares, replies);
    readers = new Readers(this, state, replies);
    calls =
        new CallHandler(
            this, state, new Parts(queues, queue, awards, results, chores, shares, replies));
    forgetting = new Forgetting(this, state, settings, shares, ledger.count());
    kinds = new KindReport(state, queues, shares, forgetting, awards);
    mailSender = new MailSender(this, state, chores);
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
        && queues.lines() == 0
        && drafts.isEmpty()
        && !state.hasWorkLeft()
        && chores.isIdle()
        && calls.isIdle()
        && mailSender.isIdle()
        && uploads.isIdle();
  }

  LedgerId ledger() {
    return ledger;
  }

  /** Returns the steady time, for waits. */
  long now() {
    return clock.steady();
  }

  /** Returns the wall time, for points in time. */
  long wall() {
    return clock.wall();
  }

  Stamp stamp() {
    return clock.stamp();
  }

  // ---- a final backup

  /**
   * Notes the stage of the {@link MeshSeal}. A draining mesh pauses all kinds. In a sealed mesh the
   * desk only answers reads: it drops changes and results, which their senders repeat, and lets its
   * chores wait, so that its drafts do not grow.
   */
  public void updateSeal(MeshSeal.Stage stage) {
    if (stage != sealStage) {
      sealStage = stage;
      updateWaiting();
    }
  }

  public boolean isMeshSealed() {
    return sealStage == MeshSeal.Stage.SEALED;
  }

  /** Returns whether the tasks of a kind must not get a worker now. */
  boolean isPaused(String kind) {
    return sealStage != MeshSeal.Stage.OPEN || state.isPaused(kind);
  }

  String whyPaused(String kind) {
    return state.isPaused(kind)
        ? "kind '%s' is paused until it is resumed".formatted(kind)
        : "the mesh starts no tasks because of a final backup; see 'mesh status'";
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
    long now = now();
    queue.tick(now);
    calls.tick(now);
    readers.tick(now);
    if (isMeshSealed()) {
      return Optional.empty();
    }
    timeouts.tick(now);
    chores.tick();
    if (drafts.isEmpty() && state.isStalled()) {
      drafts.next();
    }
    boolean changed = !present.equals(latestPresent);
    if (changed || now >= checkAt) {
      latestPresent = present;
      checkAt = now + (changed ? Awards.STOPPED_AFTER_MILLIS : CHECK_INTERVAL_MILLIS);
      if (workers.updatePresent(present)) {
        updateWaiting();
      }
      queues.dropEmpty();
      workers.present().forEach(WorkerAccount::checkSilence);
      Set<String> inUse = awards.check(present, now);
      return Optional.of(new Sessions(inUse, calls.takeUnusedSessions(inUse)));
    }
    return Optional.empty();
  }

  /** Takes back the tasks that programs outside the mesh held under these sessions. */
  public void sessionsEnded(Set<String> ended) {
    awards.loseSessions(ended);
  }

  /**
   * Drops ended tasks that are too old or take too much space. Call this now and then, also while
   * the desk is idle.
   */
  public void forgetOld(Moment time) {
    clock.advance(time);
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
    shares.updateFreeDisk(bytes + ended * ledger.count());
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

  /** Returns the entry for a change that touches little. */
  Draft draft() {
    return drafts.latest(LedgerBounds.TOUCH_BYTES);
  }

  Drafts drafts() {
    return drafts;
  }

  WorkerCaches caches() {
    return queue.caches();
  }

  Uploads uploads() {
    return uploads;
  }

  Readers readers() {
    return readers;
  }

  KeyBatches batches() {
    return batches;
  }

  Endings endings() {
    return endings;
  }

  /** Returns the next entry for the log, if there is one. The host proposes it at once. */
  public Optional<Bytes> takeEntry() {
    if (isMeshSealed()) {
      return Optional.empty();
    }
    chores.run();
    calls.claims().assignAheadOfPeers();
    queue.assign();
    calls.assignClaimed();
    uploads.run();
    // The next leader must learn of a jump of the clock, even if nothing else happens.
    if (drafts.isEmpty() && (state.hasWorkLeft() || clock.hasJumpedSince(state.stamp()))) {
      drafts.next();
    }
    chores.boundResults(shares.withReserve());
    return drafts.take(clock.stamp(), ledger);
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
    drafts.committed(verdicts, fault -> endings.reportFault("", fault));
    readers.committed();
  }

  /** Returns the answers, orders and other work that have accumulated since the last call. */
  public Output takeOutput() {
    return new Output(
        replies.takeAnswers(), workers.takeOrders(), replies.takeReads(), mailSender.take());
  }

  /** Returns the rules that have thrown since the last call, for the log. */
  public List<TaskFaultException> takeFaults() {
    return endings.takeFaults();
  }

  /**
   * Returns the runs that have ended at each peer since the last call, for the peer's reputation.
   */
  public Map<PeerId, RunCounts> takeRuns() {
    return results.takeRuns();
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
        receive(caller, call);
      }
    } catch (RuntimeException e) {
      replies.refuse(caller, call, Reason.INVALID, endings.reportFault("", e));
    }
  }

  void receive(PeerId caller, Call call) {
    if (call instanceof Call.GetCounts it) {
      replies.answer(caller, kinds.answer(it, clock.stamp()));
    } else if (call instanceof Call.GetActivity it) {
      replies.answer(caller, kinds.answer(it, workers.present(), calls.claims(), clock.stamp()));
    } else if (call instanceof Call.Deliver it) {
      mailSender.receive(it, answer -> replies.answer(caller, answer));
    } else {
      calls.receive(caller, call);
    }
  }

  /** Processes the answer of another ledger to letters from this one. */
  public void delivered(int otherLedger, Answer.Delivered answer) {
    mailSender.delivered(otherLedger, answer.lastLetter());
  }

  // ---- workers

  Optional<WorkerAccount> worker(WorkerId id) {
    return workers.find(id);
  }

  Optional<WorkerAccount> presentWorker(PeerId peer) {
    return workers.present().stream().filter(worker -> worker.peer().equals(peer)).findFirst();
  }

  boolean hasWorkerFor(Requirement requirement) {
    return !Candidate.among(workers.present(), requirement).isEmpty();
  }

  /** Returns whether a peer offers to run such tasks, or a program has recently asked for some. */
  boolean hasAnyWorkerFor(Bytes requirement) {
    Requirement wanted = Requirement.fromBytes(requirement);
    return !isPaused(wanted.kind())
        && (hasWorkerFor(wanted) || calls.claims().isWanted(wanted.kind(), now()));
  }

  int peers() {
    return ring.peers();
  }

  /** Returns whether a peer of the mesh is away, or has not made its bid to this leader yet. */
  boolean missesPeer() {
    return workers.present().size() < ring.peers();
  }

  /** Writes what follows the end of a head: the ends of its batch, and the next award. */
  void headCompleted(TaskRow head, WorkerReport.Result report) {
    batches.write(head, report).ifPresent(it -> queue.awardNext(it, head.bytes(), calls.claims()));
  }

  /** Notes the start of a held task's run, by the wall clock. */
  void started(String id, long startedAt) {
    timeouts.started(id, startedAt);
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
  public void receive(WorkerReport report, double reputation, Moment time) {
    clock.advance(time);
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
    if (isMeshSealed()) {
      return;
    }
    if (!drafts.isCongested()) {
      report.results().forEach(result -> results.receive(worker, result));
    }
    report.running().forEach(running -> awards.onRunning(worker, running, now()));
    for (WorkerReport.Returned it : report.returned()) {
      awards.giveBack(
          it.id(),
          it.token(),
          false,
          it.why(),
          () -> results.runEnded(it.id(), it.token(), () -> {}));
    }
  }

  /** Tells all that wait for a task, or keep something for it, of its committed end. */
  void ended(TaskRecord task, End end, boolean hasSteps) {
    awards.ended(task);
    calls.ended(task, end, hasSteps);
    queue.ended(task);
    readers.changed(task.id());
    uploads.taskEnded();
  }
}
