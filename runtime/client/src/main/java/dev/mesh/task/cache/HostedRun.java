package dev.mesh.task.cache;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.checks.DryReplay;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.workflow.KindHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A run with its copy of the history, through one {@link Turn} or several. A run that may be kept
 * has a thread of its own, which <i>parks</i> in each wait. The next turn resumes a parked run, or
 * it is <i>evicted</i>: its handler then leaves the wait as that of any other run does, and the
 * ledger hears nothing more of it. Thread-safe.
 */
final class HostedRun extends ForwardingHost implements Parking {
  /** After this time, a parked run is evicted. A replay costs little beside such a wait. */
  private static final long PARKED_MINUTES = 10;

  /** How long a new run waits for the {@code finally} blocks of an evicted one. */
  private static final long LEAVE_MILLIS = 1_000;

  /** The runs of a kind that are kept for their undos alone. */
  private static final int MAX_KEPT_FOR_UNDOS = 16;

  final HistoryCopy history;

  /** When the run has parked, or the worker has last asked about its task. */
  volatile long askedAtNanos;

  private final RunCache cache;
  private final TaskHandler handler;
  private final HandlerRun run;
  private final boolean mayCache;
  private final Optional<DryReplay> replay;

  /** The thread that clears this flag decides how the parked run goes on. */
  private final AtomicBoolean isParked = new AtomicBoolean();

  /** Gets the beginning of the next turn, or empty for an eviction. */
  private final BlockingQueue<Optional<RunInput>> wakeUps = new ArrayBlockingQueue<>(1);

  private final CountDownLatch left = new CountDownLatch(1);
  private volatile Turn turn;
  private volatile boolean isInTurn = true;

  // Only for the run's own thread.
  private int maxKept;
  private boolean isKeptForUndos;
  private Runnable leaveTurn = () -> {};

  HostedRun(RunCache cache, Turn first, TaskHandler handler, HistoryCopy history, boolean isCut) {
    this.cache = cache;
    this.turn = first;
    this.handler = handler;
    this.history = history;
    this.mayCache = !cache.isClosed() && Behaviour.CACHED_HISTORIES.isAt(first.host.level());
    this.replay =
        first.checks.covers(handler) && first.host.isForApplication()
            ? Optional.of(new DryReplay(handler, first.checks))
            : Optional.empty();
    this.run = new HandlerRun(first.task.with(history.toPage(isCut)), this, this);
  }

  void start() {
    turn.begin(run);
    replay.ifPresent(it -> it.begin(turn.task));
    maxKept = mayCache && handler instanceof KindHandler<?, ?> it ? it.kind().keepAlive() : 0;
    if (replay.isPresent() && turn.checks.keepsRuns() && handler instanceof KindHandler<?, ?>) {
      maxKept = Integer.MAX_VALUE;
    }
    if (maxKept == 0 && mayCache && history.mayHaveManyUndos()) {
      maxKept = MAX_KEPT_FOR_UNDOS;
      isKeptForUndos = true;
    }
    if (maxKept > 0) {
      try {
        turn.host.executeKept(this::runKept);
        return;
      } catch (RejectedExecutionException closing) {
        maxKept = 0;
      }
    }
    end(run.run(handler));
  }

  private void runKept() {
    RunOutput report =
        new RunOutput(Outcome.FAILURE, Bytes.utf8("the worker has failed; see its log"), List.of());
    try {
      leaveTurn = turn.host.enterThread();
      report = run.run(handler);
    } finally {
      if (isInTurn) {
        leaveTurn.run();
        end(report);
      }
      left.countDown();
    }
  }

  private void end(RunOutput report) {
    boolean mayReturn = mayCache && report.outcome() == Outcome.SUSPENDED;
    RunOutput noted = mayReturn ? withNote(report, false) : report;
    turn.end(mayReturn && cache.putHistory(turn.task.id(), history) ? noted : report);
  }

  private RunOutput withNote(RunOutput wait, boolean isKept) {
    history.token = turn.task.token();
    List<StepRequest> requests = new ArrayList<>(wait.requests());
    requests.add(
        new StepRequest.Plain(
            new StepCommand.Store(
                EntryKind.CACHED.entry(), CachedPart.noteOf(history.size(), isKept))));
    return new RunOutput(wait.outcome(), wait.output(), requests);
  }

  /** A worker checks no parked run, which may hold something that its replay would wait for. */
  void check(RunOutput end) {
    if (replay.isPresent() && (isInTurn || turn.checks.keepsRuns())) {
      replay.get().check(turn.host, end);
    }
  }

  // ---- parking

  @Override
  public boolean isOffered(boolean isInManyUndos) {
    return maxKept > 0 && (isInManyUndos || !isKeptForUndos);
  }

  @Override
  public Optional<RunInput> park(RunOutput wait, long heapBytes) {
    Turn last = turn;
    RunInput task = last.task;
    if (!last.release()) {
      throw new CancellationException("the result of the task is no longer wanted");
    }
    RunOutput noted = withNote(wait, true);
    leaveTurn.run();
    isInTurn = false;
    askedAtNanos = System.nanoTime();
    isParked.set(true);
    cache.putHistory(task.id(), history);
    cache.putRun(task.kind(), task.id(), this, maxKept, heapBytes);
    last.end(noted);

    Optional<RunInput> next = awaitWakeUp();
    cache.forgetRun(task.kind(), task.id(), this);
    if (next.isPresent()) {
      leaveTurn = turn.host.enterThread();
    }
    return next;
  }

  /** Only the stop of the next turn has a right to interrupt, and the run asks for that itself. */
  private Optional<RunInput> awaitWakeUp() {
    Optional<RunInput> next = null;
    while (next == null) {
      try {
        next = wakeUps.poll(PARKED_MINUTES, TimeUnit.MINUTES);
        if (next == null) {
          evict();
        }
      } catch (InterruptedException e) {
        // The wait goes on.
      }
    }
    return next;
  }

  /** Lets the parked run go on in a turn. Returns false if that turn needs a new run. */
  boolean resume(Turn next, TaskHandler wanted, HistoryCopy known, HistoryPage news) {
    if (!known.equals(history) || !wanted.equals(handler) || !isParked.compareAndSet(true, false)) {
      return false;
    }
    turn = next;
    isInTurn = true;
    next.begin(run);
    replay.ifPresent(it -> it.begin(next.task));
    wakeUps.add(Optional.of(next.task.with(news)));
    return true;
  }

  void evict() {
    if (isParked.compareAndSet(true, false)) {
      wakeUps.add(Optional.empty());
    }
  }

  void evictAfter(Turn last) {
    if (turn.equals(last)) {
      evict();
    }
  }

  /** Returns the run for a question about its task, which counts as asked from now on. */
  ParkedRun toAsk(long nowNanos) {
    askedAtNanos = nowNanos;
    return new ParkedRun(this, turn);
  }

  void evictAndWait() {
    evict();
    try {
      var _ = left.await(LEAVE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  // ---- as the run's host

  @Override
  RunHost host() {
    return turn.host;
  }

  @Override
  RunHost hostInTurn() {
    if (!isInTurn) {
      throw new CancellationException("the run has ended with its wait");
    }
    return turn.host;
  }

  @Override
  public void noteCall(String entry, Object given) {
    if (replay.isPresent()) {
      replay.get().noteCall(entry, given);
    }
  }

  @Override
  public HistoryPage read(int from) throws InterruptedException {
    HistoryPage page = hostInTurn().read(from);
    history.append(page);
    return page;
  }
}
