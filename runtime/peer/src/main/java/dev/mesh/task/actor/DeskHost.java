package dev.mesh.task.actor;

import dev.mesh.failures.Failures;
import dev.mesh.groups.calls.LeaderService;
import dev.mesh.groups.link.EventLoop;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.persistence.store.DamagedRowException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.directory.LedgerStall.Cause;
import dev.mesh.protocols.placement.HashPlacement;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.desk.AnswerGate;
import dev.mesh.protocols.tasks.desk.Desk;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Moment;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the {@link Desk} of an {@link AuctionActor} to this peer's replica of the ledger:
 * proposes the desk's entries to the log, and passes committed entries back. The replica calls this
 * class in its own turn, because the desk must see the state right after each entry. That is safe
 * because both actors run on the event loop.
 */
final class DeskHost implements LeaderService {
  private static final Logger LOG = LoggerFactory.getLogger(DeskHost.class);

  /** The time without a desk after a too large entry, because the next desk may make it again. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A later timer needs no alarm yet, because a tick comes first. */
  private static final long MAX_ALARM_MILLIS = 2 * BatchingActor.TICK_MILLIS;

  private final TaskMachine machine;
  private final DeskSettings settings;
  private final RandomSource random = new SplittableRandom()::nextInt;
  private final StallWatch watch;

  /** Watches desks that fail again and again. A few entries between the failures do not count. */
  private final StallWatch faults;

  private Runnable wake = () -> {};
  private final Alarm alarm = new Alarm(() -> wake.run());
  private Optional<Desk> desk = Optional.empty();
  private AnswerGate gate = new AnswerGate();

  /** The log; empty while another replica leads. */
  private Optional<Log> log = Optional.empty();

  private long term;
  private boolean hadDesk;
  private boolean proposing;
  private boolean paused;

  /** The entries of this term that are proposed, and neither applied nor refused yet. */
  private int unsettled;

  /** By {@link System#nanoTime}, which may be negative. The first entry does not linger. */
  private long lastEntryAt = System.nanoTime() - Drafts.LINGER_NANOS;

  /**
   * @param millis the monotonic clock by which stalls are measured
   */
  DeskHost(TaskMachine machine, DeskSettings settings, LongSupplier millis) {
    this.watch = new StallWatch(millis);
    this.faults = new StallWatch(millis);
    this.machine = machine;
    this.settings = settings;
  }

  /** Connects an auction, which {@code wakeAuction} gives a turn. */
  void attach(Runnable wakeAuction) {
    wake = wakeAuction;
  }

  /** Drops the desk of an auction that has failed or stopped. */
  void detach() {
    wake = () -> {};
    log.ifPresent(leading -> faults.onWaiting(Cause.FAULT, ""));
    closeDesk();
  }

  @Override
  public void begin(Log leadersLog, long leadersTerm) {
    log = Optional.of(leadersLog);
    term = leadersTerm;
    hadDesk = false;
    unsettled = 0;
    wake.run();
  }

  @Override
  public void end() {
    log = Optional.empty();
    watch.onProgress();
    closeDesk();
  }

  private void closeDesk() {
    desk.ifPresent(Desk::close);
    gate = new AnswerGate();
    desk = Optional.empty();
  }

  /**
   * Returns whether the replica leads without a desk, and has applied all entries of older desks.
   */
  boolean needsDesk() {
    return log.isPresent() && desk.isEmpty() && unsettled == 0 && !paused;
  }

  /** Returns whether there was a desk in this term. */
  boolean hadDesk() {
    return hadDesk;
  }

  /** Creates the desk. Call this when {@link #needsDesk} is true. */
  void open(LedgerId ledger, HashPlacement ring, Moment now) {
    desk = Optional.of(new Desk(machine.state(), ledger, settings, ring, random, now));
    updateFreeDisk();
    hadDesk = true;
    proposing = false;
  }

  /** Returns the desk; empty while another replica leads. */
  Optional<Desk> desk() {
    return desk;
  }

  /** Returns the gate through which all calls and answers of the desk must pass. */
  AnswerGate gate() {
    return gate;
  }

  /** Begins a round of heartbeats if the gate needs one. */
  void confirmLeadership() {
    if (gate.takeRound()) {
      AnswerGate asking = gate;
      long mark = asking.mark();
      log.orElseThrow()
          .confirmLeadership(() -> {
            asking.confirmed(mark);
            wake.run();
          });
    }
  }

  /** Returns why the ledger makes no progress under this leader, if it makes none. Thread-safe. */
  Optional<LedgerStall> stall(PeerId self, int ledger) {
    return faults.stall(self, ledger).or(() -> watch.stall(self, ledger));
  }

  /** Tells the watch if entries are under way. Call this on each tick. */
  void checkProgress() {
    if (log.isPresent() && unsettled > 0) {
      watch.onWaiting(Cause.NOT_COMMITTED, "");
    } else if (desk.filter(Desk::isMeshSealed).isPresent()) {
      watch.onProgress(); // an entry that the seal has refused is no stall
    }
  }

  /** Returns the Raft term in which the desk was created. */
  long term() {
    return term;
  }

  /**
   * Proposes the next entry to the log, unless too many are uncommitted or the latest one is too
   * recent.
   */
  void propose() {
    if (desk.isEmpty() || proposing) {
      return;
    }
    long now = System.nanoTime();
    if (desk.get().isEntryDue(now - lastEntryAt)) {
      desk.get()
          .takeEntry(now - lastEntryAt)
          .ifPresent(entry -> {
            proposing = true;
            lastEntryAt = now;
            unsettled++;
            log.orElseThrow().propose(entry, new ProposedEntry(desk.get()));
          });
      // An entry that is not due follows a commit, and that gives the auction its next turn.
      desk.map(Desk::millisUntilDue)
          .filter(it -> it <= MAX_ALARM_MILLIS)
          .ifPresent(it -> alarm.ringWithin(TimeUnit.MILLISECONDS.toNanos(it)));
    }
    long leftNanos = Drafts.LINGER_NANOS - (now - lastEntryAt);
    if (leftNanos > 0 && desk.filter(Desk::canLinger).isPresent()) {
      alarm.ringWithin(leftNanos);
    }
  }

  /**
   * An entry that one desk has proposed. The outcome must not be reported to the desk of a later
   * term.
   */
  private final class ProposedEntry implements Proposal {
    private final Desk proposer;
    private final long proposedIn = term;
    private final long mark = gate.mark();

    ProposedEntry(Desk proposer) {
      this.proposer = proposer;
    }

    private boolean isCurrent() {
      return desk.filter(it -> it == proposer).isPresent();
    }

    private void settle() {
      unsettled -= proposedIn == term ? 1 : 0;
    }

    @Override
    public void accepted() {
      proposing &= !isCurrent();
    }

    /** Keeps the refused entry, to propose it again in the next turn of the auction. */
    @Override
    public void refused(String why) {
      settle();
      if (isCurrent()) {
        proposing = false;
        proposer.putBack();
        watch.onWaiting(Cause.NO_ROOM, why);
      } else {
        wake.run();
      }
    }

    /** Drops the desk, whose later entries build on this one. */
    @Override
    public void tooLarge(int bytes, int maxBytes) {
      LOG.error(
          "The leader of a ledger has made an entry of {} bytes, and the log takes at most {}. The"
              + " program is at fault, and no data is lost; the leader starts again from the stored tasks",
          bytes,
          maxBytes);
      settle();
      closeDesk();
      faults.onWaiting(Cause.FAULT, "");
      paused = true;
      EventLoop.current().schedule(DeskHost.this::endPause, PAUSE_NANOS);
    }

    @Override
    public void applied(Bytes verdicts) {
      settle();
      watch.onProgress();
      if (isCurrent()) {
        gate.confirmed(mark);
        proposer.committed(verdicts);
      }
      wake.run();
    }
  }

  private void endPause() {
    paused = false;
    wake.run();
  }

  void updateFreeDisk() {
    desk.ifPresent(it -> it.updateFreeDisk(machine.freeDiskBytes()));
  }

  /** Makes an answer that needs the disk. The stage completes on any thread. */
  CompletionStage<Answer> read(AnswerQueue.Read read) {
    Optional<Log> reader = log;
    return machine.read(read.answer()).whenComplete((any, failure) -> checkDamage(reader, failure));
  }

  /**
   * Stops the replica if the desk has failed at a damaged row, which a new desk would meet, too.
   */
  void onFailure(RuntimeException failure) {
    checkDamage(log, failure);
  }

  private static void checkDamage(Optional<Log> reader, Throwable failure) {
    reader.ifPresent(
        it -> Failures.find(failure, DamagedRowException.class).ifPresent(it::reportDamage));
  }
}
