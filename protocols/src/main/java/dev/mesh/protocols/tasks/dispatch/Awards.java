package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.bids.WorkerAccounts;
import dev.mesh.protocols.tasks.bids.WorkerLiveness;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Endings;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Running;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Watches the tasks that workers hold. A worker reports each task that it has held for a while. If
 * a worker does not report a task, the award (the assignment of the task to the worker) is sent
 * again a few times. Then the task goes to another worker. The tasks of a lost or stopped worker
 * are awarded to others at once. A program outside the mesh loses its tasks when its session has
 * ended.
 */
public final class Awards {
  /** Time after which an award is sent again if its worker has never reported the task. */
  private static final long RESEND_UNREPORTED_AFTER_MILLIS = 1_000;

  /** Time after which an award is sent again if its worker has reported the task before. */
  private static final long RESEND_REPORTED_AFTER_MILLIS = 5_000;

  /** Number of times that an award is sent again before the task goes to another worker. */
  private static final int MAX_SENT = 5;

  /**
   * Time after which the remaining tasks of a stopped peer go to other workers. A peer gives its
   * tasks back when it stops, but that message may have reached only the previous leader.
   */
  public static final long STOPPED_AFTER_MILLIS = 200;

  /**
   * A task fails when this many workers were lost while running it, since the task may be the
   * cause.
   */
  private static final int MAX_LOSSES = 10;

  /**
   * After so many attempts, a program that gives a task back counts as lost. A handler that calls
   * {@code exit} stops each of its workers in an orderly way.
   */
  private static final int MAX_FREE_ATTEMPTS = 200;

  /**
   * The latest report of a task by its worker, and how often the award was sent again since then.
   */
  private record LastReport(
      long token, long startedAt, Optional<String> progress, long at, int sent) {}

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Endings endings;
  private final Markets markets;
  private final WorkerAccounts workers;
  private final AttemptTimeouts timeouts;
  private final LedgerState state;
  private final TaskQueue queue;
  private final long lostAfterMillis;

  private final Map<String, LastReport> lastReports = new HashMap<>();
  private final Map<PeerId, Long> awaySince = new HashMap<>();

  Awards(Books books, TaskQueue queue, Markets markets, AttemptTimeouts timeouts) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.endings = books.endings();
    this.markets = markets;
    this.workers = markets.peers();
    this.timeouts = timeouts;
    this.state = books.state();
    this.queue = queue;
    this.lostAfterMillis = books.settings().lostAfterMillis();
  }

  public TaskView view(TaskRecord task) {
    Optional<LastReport> lastReport = lastReport(task);
    Award award = task.award().orElseThrow();
    long claimedAt = award.worker().isOutside() ? award.at() : 0; // a claimed task starts at once
    return new TaskView(
        task,
        lastReport.map(LastReport::startedAt).orElse(claimedAt),
        lastReport.flatMap(LastReport::progress),
        Optional.empty(),
        WaitCode.OTHER);
  }

  private Optional<LastReport> lastReport(TaskRecord task) {
    long token = task.award().map(Award::token).orElse(0L);
    return Optional.ofNullable(lastReports.get(task.id()))
        .filter(lastReport -> lastReport.token() == token);
  }

  /**
   * Records that a worker holds a task. Stops the worker's run if the task has moved to another
   * worker. May ask for the task back if it has not started, see {@link TaskQueue#shouldRecall}.
   */
  public void onRunning(WorkerAccount worker, Running running, long now) {
    Optional<TaskRow> task =
        state.findBrief(running.id()).filter(it -> it.record().accepts(running.token()));
    if (task.isEmpty()) {
      worker.revoke(running.id(), running.token());
      return;
    } else if (state.stops().mustTellRun(running.id())) {
      worker.stopping(running.id(), running.token());
    }
    lastReports.put(
        running.id(),
        new LastReport(running.token(), running.startedAt(), running.progress(), now, 0));
    if (running.startedAt() > 0) {
      recordStart(running.id(), running.token(), running.startedAt());
      timeouts.started(running.id(), running.startedAt());
    } else if (queue.shouldRecall(task.get(), worker)) {
      worker.recall(running.id(), running.token());
    }
  }

  /** Writes the start of a task to the log, if a rate limit needs it. */
  private void recordStart(String id, long token, long startedAt) {
    if (state.heldTask(id).filter(TaskRow::awaitsStart).isPresent()) {
      Drafts.Draft draft = draftFor(id);
      draft.entry.add(new Change.Started(id, token, startedAt));
      draft.then(verdict -> {});
    }
  }

  public void ended(TaskRecord task) {
    lastReports.remove(task.id());
  }

  /** Tells the worker of a task of its cancel or its deadline. Only an exact run goes on. */
  void stopped(TaskRecord before) {
    String id = before.id();
    TaskRecord task = state.heldTask(id).map(TaskRow::record).orElse(null);
    if (task == null || !task.isStopping()) {
      revoke(before);
    } else if (state.stops().mustTellRun(id)) {
      Award award = task.award().orElseThrow();
      workers.find(award.worker()).ifPresent(worker -> worker.stopping(id, award.token()));
    }
  }

  /** Stops the run of a task at the worker that holds it, if any. */
  public void revoke(TaskRecord task) {
    if (task.isHeld()) {
      Award award = task.award().orElseThrow();
      workers.find(award.worker()).ifPresent(worker -> worker.revoke(task.id(), award.token()));
    }
  }

  /**
   * Sends unreported awards again, and takes the tasks of lost peers back.
   *
   * @return the sessions under which programs outside the mesh hold tasks
   */
  public Set<String> check(WorkerLiveness present, long now) {
    Set<String> sessions = new HashSet<>();
    Set<PeerId> holders = new HashSet<>();
    for (TaskRecord task : state.heldTasks()) {
      WorkerId holder = task.award().orElseThrow().worker();
      if (holder.isOutside()) {
        sessions.add(holder.session().orElseThrow());
        // An earlier leader may have awarded the task.
        timeouts.started(task.id(), task.award().orElseThrow().at());
        continue;
      }
      holders.add(holder.peer());
      long away = away(holder.peer(), present, now);
      boolean isLost = isLost(holder, present, away);
      if (present.hasStopped(holder) && (isLost || away >= STOPPED_AFTER_MILLIS)) {
        String why = "peer " + holder.peer() + " stopped";
        takeBack(task, false, why);
      } else if (isLost) {
        lose(task);
      } else {
        checkReport(task, holder, now);
      }
    }
    awaySince.keySet().retainAll(holders);
    return sessions;
  }

  /** Takes back the tasks that programs held under sessions that have ended. */
  public void loseSessions(Set<String> ended) {
    for (TaskRecord task : state.heldTasks()) {
      WorkerId holder = task.award().orElseThrow().worker();
      if (holder.session().filter(ended::contains).isPresent()) {
        lose(task, true, "the lease of worker %s has ended".formatted(holder.peer()));
      }
    }
  }

  /**
   * Records the progress of a program outside the mesh.
   *
   * @param progress the latest progress note; if empty, the previous note is kept
   */
  public void onProgress(TaskRecord task, Optional<String> progress, long now) {
    Award award = task.award().orElseThrow();
    Optional<String> note = progress.or(() -> lastReport(task).flatMap(LastReport::progress));
    lastReports.put(task.id(), new LastReport(award.token(), award.at(), note, now, 0));
  }

  /** Returns how long a peer has been absent, in ms. */
  private long away(PeerId peer, WorkerLiveness present, long now) {
    if (present.live().containsKey(peer)) {
      awaySince.remove(peer);
      return 0;
    }
    return now - awaySince.computeIfAbsent(peer, any -> now);
  }

  private boolean isLost(WorkerId holder, WorkerLiveness present, long away) {
    long latest = present.live().getOrDefault(holder.peer(), Long.MIN_VALUE);
    return holder.incarnation() < latest || present.hasFailed(holder) || away >= lostAfterMillis;
  }

  private void checkReport(TaskRecord task, WorkerId holder, long now) {
    Award award = task.award().orElseThrow();
    Optional<LastReport> lastReport = lastReport(task);
    // After a jump of the wall clock, the award is sent again at once, which does no harm.
    long silent = lastReport.map(it -> now - it.at()).orElse(Math.abs(clock.wall() - award.at()));
    boolean reported = lastReport.isPresent() && lastReport.get().sent() == 0;
    if (silent < (reported ? RESEND_REPORTED_AFTER_MILLIS : RESEND_UNREPORTED_AFTER_MILLIS)) {
      return;
    }
    int sent = lastReport.map(LastReport::sent).orElse(0) + 1;
    if (sent > MAX_SENT) {
      boolean ran = lastReport.get().startedAt() > 0;
      String why = ran ? "peer %s no longer reports it" : "peer %s did not take it";
      takeBack(task, ran, why.formatted(holder.peer()));
    } else {
      long startedAt = lastReport.map(LastReport::startedAt).orElse(0L);
      lastReports.put(
          task.id(),
          new LastReport(
              award.token(), startedAt, lastReport.flatMap(LastReport::progress), now, sent));
      workers.find(holder).ifPresent(worker -> worker.award(state.awardOf(task)));
    }
  }

  /**
   * Takes back the tasks that a peer held before its restart, because the peer no longer knows
   * them.
   */
  public void loseBefore(WorkerId worker) {
    for (TaskRecord task : state.heldTasks()) {
      WorkerId holder = task.award().orElseThrow().worker();
      if (!holder.isOutside()
          && holder.peer().equals(worker.peer())
          && holder.incarnation() < worker.incarnation()) {
        lose(task);
      }
    }
  }

  /** Takes back a task that a program outside the mesh has stopped working on. */
  public void leftBy(TaskRecord task, Runnable then) {
    Award award = task.award().orElseThrow();
    String why = "worker %s has given it back".formatted(award.worker().peer());
    if (award.attempt() - award.wakeUps() > MAX_FREE_ATTEMPTS) {
      lose(task, true, why);
      then.run();
    } else {
      giveBack(task.id(), award.token(), false, why, then);
    }
  }

  /** Takes back the tasks of a claim that its program has never seen. No worker counts as lost. */
  public void withdraw(WorkerCall.Withdraw call) {
    String why = "worker %s left before it got the task".formatted(call.worker().peer());
    for (String id : call.tasks()) {
      state
          .heldTask(id)
          .flatMap(task -> task.record().award())
          .filter(award -> award.worker().equals(call.worker()))
          .ifPresent(award -> giveBack(id, award.token(), false, why));
    }
  }

  /** Takes a task back from a lost peer. */
  private void lose(TaskRecord task) {
    boolean ran = lastReport(task).filter(lastReport -> lastReport.startedAt() > 0).isPresent();
    lose(task, ran, "peer " + task.award().orElseThrow().worker().peer() + " was lost");
  }

  /**
   * Takes a task back from a lost worker. A task that was running may have caused the loss, so it
   * fails after {@value #MAX_LOSSES} lost workers.
   */
  private void lose(TaskRecord task, boolean ran, String why) {
    TaskRow held = state.heldTask(task.id()).orElseThrow();
    markets.lost(held, why, ran && task.tries().losses() + 2 == MAX_LOSSES);
    long token = task.award().orElseThrow().token();
    if (ran && task.tries().losses() + 1 >= MAX_LOSSES) {
      String error =
          "%s workers were lost while they ran the task; the latest: %s".formatted(MAX_LOSSES, why);
      if (FixPolicy.covers(held, List.of())) {
        Drafts.Draft draft = drafts.latestToRewrite(held, 0);
        draft.entry.add(
            new Change.WaitForFix(task.id(), token, error, Change.WaitForFix.Cause.LOST_WORKERS));
        draft.then(verdict -> {});
      } else {
        endings.end(
            held, token, new End(Status.FAILED, Bytes.utf8(error), 0, clock.wall()), verdict -> {});
      }
    } else {
      takeBack(task, ran, why);
    }
  }

  /** Takes a task from a worker that has not returned it, and so may have started it just now. */
  private void takeBack(TaskRecord task, boolean lost, String why) {
    long token = task.award().orElseThrow().token();
    recordStart(task.id(), token, clock.wall());
    giveBack(task.id(), token, lost, why);
  }

  /**
   * Records in the log that a task's worker was lost or has returned the task, and lets the task
   * wait for another worker.
   */
  public void giveBack(String id, long token, boolean lost, String why) {
    giveBack(id, token, lost, why, () -> {});
  }

  /** Gives a task back, and runs an action when that is committed. */
  public void giveBack(String id, long token, boolean lost, String why, Runnable then) {
    queue.withhold(id);
    Drafts.Draft draft = draftFor(id);
    draft.entry.add(new Change.GiveBack(id, token, lost, why));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        lastReports.remove(id);
      }
      queue.resumeSoon(id);
      then.run();
    });
  }

  private Drafts.Draft draftFor(String id) {
    return state.heldTask(id).map(task -> drafts.latest(task, 0)).orElseGet(drafts::latest);
  }
}
