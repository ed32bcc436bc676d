package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.FailureLog;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StepWork.State;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnseenFailures;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepAdvice;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.transfer.ChunkSources;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.task.usercode.Interrupter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs the steps of one run, and retries them. Other threads only do the work of parallel steps:
 * the thread that waits for an outcome makes all decisions, and writes all entries but the results.
 */
public final class StepRunner {
  /** The most steps of one run that work at the same time. */
  private static final int MAX_PARALLEL = 32;

  /**
   * The end of a step's work: a result, a failure, or neither after the interrupt of a settling.
   */
  private record Done(StepWork step, Optional<Bytes> result, Optional<Throwable> failure) {}

  /** Says why the result of a step cannot be stored. */
  public static final class UnusableResult extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnusableResult(String why) {
      super(why);
    }
  }

  private final RunHistory history;
  private final UnsentRequests unsent;
  private final RunHost host;
  private final FailureLog log;
  public final UnseenFailures unseen;
  private final RunEnd runEnd;
  private final RunThreads runThreads;
  private final ValueTransfers values;
  public final ChunkSources sources = new ChunkSources();
  public final StepTries tries;
  public final LostTries lost;
  public final TryTally tally = new TryTally();
  private final Supplier<HandlerRules> rules;
  private final List<StepWork> all = new ArrayList<>();
  private final Deque<StepWork> queued = new ArrayDeque<>();
  private final List<StepWork> paused = new ArrayList<>();
  private final Set<StepWork> running = new LinkedHashSet<>();

  /** An empty element only wakes the waiting thread. */
  private final BlockingQueue<Optional<Done>> done = new LinkedBlockingQueue<>();

  /** The threads that do parallel work now. Guarded by this runner. */
  private final Set<Interrupter> threads = new HashSet<>();

  private volatile boolean isClosed;

  public volatile StepAdvice advice = (step, work) -> work.call();

  public StepRunner(
      RunHistory history,
      UnsentRequests unsent,
      RunHost host,
      StoredFailures failures,
      RunEnd runEnd,
      ValueTransfers values,
      FailureLog log,
      RunThreads runThreads,
      StepTries tries,
      Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.tries = tries;
    this.lost = new LostTries(history, host);
    this.runThreads = runThreads;
    this.log = log;
    this.values = values;
    this.history = history;
    this.unsent = unsent;
    this.host = host;
    this.unseen = new UnseenFailures(history, failures, rules);
    this.runEnd = runEnd;
  }

  /** Returns the steps of this run, in the order of their starts. */
  public List<StepWork> all() {
    return all;
  }

  /** Meets the step {@link UnsentRequests#ADDITIONS}, which no call of the handler does. */
  public void load() {
    if (history.has(UnsentRequests.ADDITIONS)) {
      history.replay(UnsentRequests.ADDITIONS);
      unsent.markAdditionsStored();
    }
  }

  /** Notes that the coming result of a step needs its additions. Any thread may call this. */
  public void expectAdditions(String step) {
    unsent.expectAdditions(step);
  }

  public void add(StepWork step) {
    all.add(step);
    history.replay(step.name);
    while (history.has(EntryKind.START.entry(step.retryTimer(step.retried + 1)))) {
      history.replay(step.retryTimer(++step.retried));
      step.forgiven +=
          history.isBeforeRetry(EntryKind.START.entry(step.retryTimer(step.retried))) ? 1 : 0;
    }
    unseen.replay(step);
    if (rules.get().isExact()) {
      lost.replay(step);
      step.announcedKey = history.announcementOf(step.name).map(Announcement::key);
    }
    want(step);
  }

  /** Returns whether the history has the result of a step, whose work then never runs again. */
  public boolean hasResult(String step) {
    return history.has(step);
  }

  public Optional<Bytes> resultOf(StepWork step) {
    return history.find(step.name).map(RunHistory.Entry::value);
  }

  /** Lets a step run, unless it has ended. */
  void want(StepWork step) {
    step.isWanted = true;
    step.isGivenUp = false;
    enqueue(step);
  }

  private void enqueue(StepWork step) {
    if (step.state == State.IDLE
        && !step.isGivenUp
        && step.failure.isEmpty()
        && !history.isSettled(step.name)) {
      boolean isDue = step.retried == 0 || history.has(step.retryTimer(step.retried));
      step.state = isDue ? State.QUEUED : State.PAUSED;
      (isDue ? queued : paused).add(step);
    }
  }

  /** Keeps a step from starting, and from being retried. */
  public void giveUp(StepWork step) {
    step.isWanted = false;
    step.isGivenUp = true;
    dequeue(step);
  }

  private void dequeue(StepWork step) {
    if (step.state == State.QUEUED || step.state == State.PAUSED) {
      (step.state == State.QUEUED ? queued : paused).remove(step);
      step.state = State.IDLE;
    }
  }

  /** Interrupts a step for a settling, or keeps it from starting until the handler waits for it. */
  void halt(StepWork step) {
    dequeue(step);
    if (step.state == State.RUNNING && step.isInterruptible()) {
      tries.halt(step);
    }
  }

  /** Lets a step begin no further try, because its handler has cancelled it. */
  public void stop(StepWork step) {
    giveUp(step);
    step.isStopped = true;
    step.hasFinalFailure = true;
    if (step.state != State.RUNNING) {
      unseen.addStop(step);
    } else if (!step.isAtMostOnce) {
      tries.interrupt(step);
    }
  }

  /** Takes back a step that was taken and has not begun. */
  void withdraw(StepWork step) throws InterruptedException {
    running.remove(step);
    step.state = State.IDLE;
    if (step.isAtMostOnce) {
      unseen.add(
          step,
          new PermanentFailure(
              "step '%s' has not begun, because its task was cancelled".formatted(step.name)));
    }
  }

  /** Returns the timers that paused steps wait for. */
  List<String> retryTimers() {
    return paused.isEmpty()
        ? List.of()
        : paused.stream().map(it -> it.retryTimer(it.retried)).toList();
  }

  public boolean isWorking() {
    return !running.isEmpty();
  }

  /** Returns the names of the steps that were taken and have not ended. */
  public List<String> working() {
    return running.stream().map(it -> it.name).toList();
  }

  boolean hasDue(Predicate<StepWork> mayStart) {
    endPauses();
    return queued.stream().anyMatch(mayStart);
  }

  private void endPauses() {
    for (StepWork step : List.copyOf(paused)) {
      if (history.has(step.retryTimer(step.retried))) {
        dequeue(step);
        enqueue(step);
      }
    }
  }

  /** Takes the steps that are next, as many as may run. */
  List<StepWork> takeDue(Predicate<StepWork> mayStart) {
    endPauses();
    List<StepWork> due = new ArrayList<>();
    for (Iterator<StepWork> next = queued.iterator();
        next.hasNext() && running.size() < MAX_PARALLEL; ) {
      StepWork step = next.next();
      if (mayStart.test(step)) {
        next.remove();
        step.state = State.RUNNING;
        step.isInterrupted = false;
        step.isInGrace = false;
        running.add(step);
        due.add(step);
      }
    }
    return due;
  }

  /** Requests the announcements of the steps whose start must be known for certain. */
  void announce(List<StepWork> due) throws InterruptedException {
    for (StepWork step : due) {
      if (rules.get().isExact()
          && (step.hasUndo || step.isAtMostOnce)
          && step.announcedKey.isEmpty()) {
        step.announcedKey = Optional.of(tries.keyToAnnounce(step));
        history.announce(
            step.name,
            Announcement.ofStep(step.announcedKey.get(), step.hasUndo, step.isAtMostOnce));
      }
    }
  }

  /** Requests the marks that the ledger must have before these steps start. */
  void markStarts(List<StepWork> due) throws InterruptedException {
    for (StepWork step : due) {
      if (step.isShielded) {
        history.markUncancellable(step.name);
      }
    }
    unseen.markStarts(due);
  }

  /** Returns whether a step that was taken is the only one that has anything to do. */
  boolean hasOneStep() {
    return running.size() == 1 && paused.isEmpty();
  }

  /** Returns whether a list has only steps, and each one that works, is due or is paused. */
  boolean areAllSteps(List<Awaitable> awaited) {
    Set<Awaitable> listed = new HashSet<>(awaited);
    return awaited.stream().allMatch(StepWork.class::isInstance)
        && listed.containsAll(running)
        && listed.containsAll(queued)
        && listed.containsAll(paused);
  }

  /** Does the work of a step on this thread. */
  void runHere(StepWork step) {
    done.add(Optional.of(runThreads.include(() -> attempt(step))));
  }

  void runInParallel(StepWork step) {
    try {
      host.execute(() -> {
        if (enter()) {
          Done end = attempt(step);
          leave();
          done.add(Optional.of(end));
        }
      });
    } catch (RejectedExecutionException e) {
      // This is no failure of the step, so the handler must not catch it.
      String why = "the worker has no thread for step '%s'; it may be stopping";
      throw runEnd.leave(Outcome.FAILURE, Bytes.utf8(why.formatted(step.name)));
    }
  }

  private Done attempt(StepWork step) {
    return unsent.shielded.during(step, () -> tryAndKeep(step));
  }

  private Done tryAndKeep(StepWork step) {
    Optional<RunRoom.Turn> turn = Optional.empty();
    try {
      // The wait comes before the try, so that it does not count for the step's time-out.
      turn = host.room().isPresent() ? Optional.of(host.room().get().awaitTurn()) : turn;
      byte[] result = tryOnce(step, turn);
      if (result == null) {
        throw new UnusableResult(
            "it has returned null; return a value, or write the step without 'return'");
      } else if (result.length > values.maxBytes()) {
        throw new UnusableResult(
            "its result has %d bytes, more than %d; store it elsewhere and return its name%s"
                .formatted(result.length, values.maxBytes(), values.hint(result.length)));
      }
      Bytes copy = values.pack(Bytes.wrap(result.clone()));
      if (step.isShielded && !rules.get().isExact() && Behaviour.LATE_RESULTS.isAt(host.level())) {
        unsent.shielded.addResult(step.name, copy);
      }
      if (step.isRepeatable && !step.isShielded) {
        unsent.addRepeatableResult(step.name, copy, step.tookMillis);
      } else {
        unsent.addResult(step.name, copy, step.tookMillis);
      }
      return new Done(step, Optional.of(copy), Optional.empty());
    } catch (Throwable failure) {
      boolean counts = !(step.isInterrupted || step.isInGrace) || failure instanceof UnusableResult;
      if (step.isInterrupted && RunThreads.hasClosedSocket(failure)) {
        lost.add(step); // the server goes on with the call
      }
      return new Done(step, Optional.empty(), Optional.of(failure).filter(any -> counts));
    } finally {
      turn.ifPresent(RunRoom.Turn::end);
    }
  }

  private byte[] tryOnce(StepWork step, Optional<RunRoom.Turn> turn) throws Throwable {
    ChunkSources.Source source = new ChunkSources.Source(step.name);
    Callable<byte[]> own = tries.next(step);
    Callable<byte[]> body =
        () -> runThreads.guarded("step '" + step.name + "'", () -> advice.call(step.name, own));
    Callable<byte[]> work =
        () -> {
          turn.ifPresent(RunRoom.Turn::begin);
          return host.inStep(step.name, () -> sources.during(source, body));
        };
    long startNanos = System.nanoTime();
    try {
      return TryClock.isNeededFor(step)
          ? inTime(step, new FutureTask<>(() -> unsent.shielded.during(step, work::call)), source)
          : work.call();
    } finally {
      source.end();
      if (rules.get().storesDurations()) {
        step.tookMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      }
      // An interrupt that is not meant for the run is the step's own, and has ended with it.
      if (Thread.interrupted() && isClosed) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Does the work on another thread, because a read of a socket ignores an interrupt. */
  private byte[] inTime(StepWork step, FutureTask<byte[]> work, ChunkSources.Source source)
      throws Throwable {
    AtomicReference<Interrupter> worker = new AtomicReference<>();
    CountDownLatch ended = new CountDownLatch(1);
    host.execute(() -> {
      if (isOnStepThread()) {
        work.run(); // a host that has no other thread
      } else if (enter()) {
        worker.set(Interrupter.ofThisThread());
        work.run();
        release(worker);
      } else {
        work.cancel(false);
      }
      ended.countDown();
    });
    try {
      return new TryClock(step, source).await(work);
    } catch (ExecutionException e) {
      throw e.getCause();
    } catch (TimeoutException e) {
      if (rules.get().isExact()) {
        lost.addTimedOut(step, ended);
      }
      throw step.isAtMostOnce
          ? new OutcomeUnknown(e.getMessage() + "; find out whether it has had its effect")
          : e;
    } finally {
      abort(work, worker);
    }
  }

  private synchronized void abort(FutureTask<byte[]> work, AtomicReference<Interrupter> worker) {
    if (work.cancel(false) && worker.get() != null) {
      worker.get().interrupt();
    }
  }

  /** Frees the thread of a try with a time-out, so that no late interrupt reaches other work. */
  private synchronized void release(AtomicReference<Interrupter> worker) {
    worker.set(null);
    Thread.interrupted();
    leave();
  }

  private synchronized boolean enter() {
    return !isClosed && threads.add(Interrupter.ofThisThread());
  }

  private synchronized void leave() {
    threads.remove(Interrupter.ofThisThread());
    if (isClosed) {
      Thread.interrupted();
    }
  }

  public synchronized boolean hasThreads() {
    return !threads.isEmpty();
  }

  synchronized boolean isOnStepThread() {
    return !threads.isEmpty() && threads.contains(Interrupter.ofThisThread());
  }

  /** Interrupts the parallel steps, and lets no other start. Any thread may call this. */
  public synchronized void close() {
    isClosed = true;
    threads.forEach(unsent.shielded::interrupt);
  }

  /** Something to do between the end of a step's work and its entry. */
  public interface Interlude {
    void run() throws InterruptedException;
  }

  /** Waits until the work of a step has ended or the time is over, and records all such ends. */
  public void awaitWork(long millis, Interlude beforeEntries) throws InterruptedException {
    if (done.isEmpty()) {
      history.flush();
    }
    awaitQuietly(millis, beforeEntries);
  }

  /** Works like {@link #awaitWork}, and sends no report. */
  void awaitQuietly(long millis, Interlude beforeEntries) throws InterruptedException {
    Optional<Done> next = done.isEmpty() ? done.poll(millis, TimeUnit.MILLISECONDS) : done.poll();
    beforeEntries.run();
    for (next = next == null ? done.poll() : next; next != null && !isClosed; next = done.poll()) {
      if (next.isPresent()) {
        record(next.get());
      }
    }
  }

  /** Ends the present or next wait for work. Any thread may call this. */
  void wake() {
    done.add(Optional.empty());
  }

  /** Records the ends of all wanted steps that work now, so that a retry of the task finds them. */
  public void drain() throws InterruptedException {
    while (!isClosed
        && isWorking()
        && running.stream()
            .anyMatch(it -> it.isWanted || (it.isAtMostOnce && rules.get().isExact()))) {
      awaitWork(Long.MAX_VALUE, () -> {});
    }
  }

  private void record(Done end) throws InterruptedException {
    StepWork step = end.step();
    running.remove(step);
    step.state = State.IDLE;
    boolean isStopped = step.isStopped && !step.isAtMostOnce;
    tally.addTry(step, end.result().isPresent(), end.failure().filter(any -> !isStopped));
    if (end.result().isPresent()) {
      history.addResult(step.name, end.result().get());
      return;
    } else if (isStopped && end.failure().filter(UnusableResult.class::isInstance).isEmpty()) {
      unseen.addStop(step);
      return;
    } else if (end.failure().isEmpty()) {
      return;
    }
    Throwable failure = end.failure().orElseThrow();
    if (failure instanceof UnusableResult) {
      // The work has succeeded, so the handler must not compensate for a failure.
      throw runEnd.refuse("step '%s' has run, but %s".formatted(step.name, failure.getMessage()));
    } else if (!step.isRetriedAfter(failure)) {
      unseen.add(step, failure);
      return;
    }
    step.retried++;
    Duration pause =
        StoredFailures.unwrap(failure) instanceof RetryAfter asked
            ? asked.pause()
            : step.backoff.after(step.retried - step.forgiven);
    String note = RunTexts.shortenProgress("'%s': %s".formatted(step.name, host.describe(failure)));
    history.startTimer(step.retryTimer(step.retried), pause.toMillis(), note);
    log.ofTry(
        step.name,
        "a step has failed, and is retried in %d ms: %s".formatted(pause.toMillis(), note),
        failure);
    enqueue(step);
  }
}
