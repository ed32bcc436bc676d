package dev.mesh.task.service;

import dev.mesh.callbacks.LockScope;
import dev.mesh.failures.Failures;
import dev.mesh.lock.service.TakenLocks;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.Turn;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.telemetry.TaskSpans;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts one {@link Turn} at this peer. The run waits for a slot first, and then occupies the slot's
 * thread until the handler's stage completes. {@link Slots} has the exceptions. Thread-safe.
 */
final class Execution implements RunHost, Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Execution.class);
  private static final int MAX_OUTPUT = 16_000;
  private static final int MAX_FRAMES = 100;

  /** The pause before a history is read again after a temporary failure. */
  private static final long READ_PAUSE_MILLIS = 200;

  /** A task that was awarded to this peer, with its kind and deadline. */
  record Run(AwardedTask award, String kind, long deadline) {
    AwardId id() {
      return new AwardId(award.id(), award.token());
    }
  }

  private final Run run;
  private final TaskHandler handler;
  private final Executions executions;
  final Slots slots;
  private final Executions.Listener listener;
  private final Turn turn;
  private final int level;
  private final RunValues values;
  private final Optional<RunRoom> room;

  /** Whether the run has started, or was withdrawn before it could start. */
  private final AtomicBoolean leftQueue = new AtomicBoolean();

  /** Whether the listener has got the end of the run. */
  private final AtomicBoolean isReported = new AtomicBoolean();

  private final TakenLocks locks = new TakenLocks();
  private final AwaitedTasks awaited = new AwaitedTasks();

  /** The threads that work for parallel steps now. Guarded by this object. */
  private final List<Thread> stepThreads = new ArrayList<>();

  private volatile boolean hasLostSlot;
  private volatile boolean hasResult;
  private volatile long startedAtNanos;

  /** Opens when the ledger has stored the commands that the handler waits for. */
  private volatile Optional<CountDownLatch> unstored = Optional.empty();

  private volatile TaskSpans spans = TaskSpans.NONE;
  private final StringBuilder printed = new StringBuilder(0);

  Execution(
      Run run,
      TaskHandler handler,
      int maxResult,
      Executions executions,
      Slots slots,
      Executions.Listener listener) {
    this.slots = slots;
    this.run = run;
    this.handler = handler;
    this.executions = executions;
    this.listener = listener;
    this.values = new RunValues(this, run.kind(), executions);
    RunInput task = TaskContents.inputOf(run.award(), run.kind(), run.deadline(), maxResult);
    this.room =
        Optional.of(
            new RunRoom(executions.windowsOf(run.kind()).forPayload(task.payload()), values));
    this.level = executions.commands().level().getAsInt();
    this.turn = new Turn(task, this, executions.cache);
  }

  String id() {
    return run.award().id();
  }

  /** Takes the run out of the queue. Returns false if it has started. */
  boolean withdraw() {
    return leftQueue.compareAndSet(false, true);
  }

  @Override
  public void run() {
    if (!leftQueue.compareAndSet(false, true)) {
      return;
    }
    startedAtNanos = System.nanoTime();
    Result result;
    enter();
    try {
      result = turn.isStopped() ? resultOf(turn.stoppedReport()) : runHandler();
    } catch (Exception failure) {
      Bytes error = Bytes.utf8(RunTexts.shortenError(describe(failure)));
      result = resultOf(new RunOutput(Outcome.FAILURE, error, List.of()));
    } finally {
      leave();
    }
    spans.end(result.outcome(), result.output(), turn.failure());
    if (hasStepThreads()) {
      slots.expectEnd(this);
    }
    report(result, System.nanoTime() - startedAtNanos);
    reportIfLeft();
    if (hasLostSlot) {
      slots.retire();
    }
  }

  /** Attributes the locks and waits of this thread to the run. */
  private void enter() {
    locks.enter();
    LockScope.begin();
    awaited.enter();
  }

  private void leave() {
    LockScope.end(turn.isStopped());
    locks.leave();
    awaited.leave();
  }

  private void report(Result result, long nanos) {
    if (isReported.compareAndSet(false, true)) {
      room.ifPresent(RunRoom::close);
      executions.ended(run.id(), result.outcome(), nanos);
      listener.ended(result, nanos);
    }
  }

  /** Lets a clean-up begin when nothing of a stopped run works any more. */
  private void reportIfLeft() {
    if (turn.isStopped() && isReported() && threads().isEmpty()) {
      List<StepRequest> late = turn.lateResults();
      if (!late.isEmpty()) {
        listener.stepped(run.id(), executions.commands().of(id(), late));
      }
      listener.left(run.id());
    }
  }

  private Result runHandler() {
    // Log the start before the run allows interrupts: an interrupt would close the log file.
    executions.started(run.award());
    listener.started(run.id());
    spans = run.award().content().readTrace().map(this::startSpans).orElse(TaskSpans.NONE);
    // The children in the report belong to the attempt's span, too.
    return spans.inAttempt(() -> resultOf(turn.run(handler)));
  }

  /** The first attempt waits from the task's submission on, and a later one from its award. */
  private TaskSpans startSpans(Trace trace) {
    AwardedTask award = run.award();
    long sinceMillis = award.attempt() == 1 ? trace.submittedAtMillis() : award.at();
    return TaskSpans.start(
        new TaskSpans.Attempt(
            award.id(),
            run.kind(),
            award.attempt(),
            trace.traceparent(),
            trace.tracestate(),
            Optional.of(sinceMillis)),
        () -> Optional.of(executions.telemetry.get()));
  }

  private Result resultOf(RunOutput report) {
    return executions.commands().resultOf(id(), run.award().token(), report);
  }

  /** Interrupts the handler, because its result is no longer wanted. */
  void cancel() {
    turn.stop();
    stored();
  }

  void handOver() {
    turn.handOver();
  }

  /** Returns the state of the handler; empty if it is not running. */
  synchronized Optional<RunningHandler> inspect() {
    return turn.thread()
        .map(Execution::stackOf)
        // Encoding as UTF-8 and back replaces unpaired surrogates, which cannot be sent.
        .map(stack -> new RunningHandler(stack, Bytes.utf8(printed.toString()).asUtf8()));
  }

  static List<String> stackOf(Thread thread) {
    return Stream.of(thread.getStackTrace()).limit(MAX_FRAMES).map(Object::toString).toList();
  }

  /** Tells an exact run that its history has a cancel. */
  void noticeCancel() {
    turn.noticeCancel();
  }

  /** Lets the handler go on, because the ledger has stored its commands. */
  void stored() {
    unstored.ifPresent(CountDownLatch::countDown);
  }

  // ---- for the slots

  boolean isInHandler() {
    return turn.thread().isPresent();
  }

  /** Returns whether the handler has worked for so long in this turn. */
  boolean isOlderThan(long nanos) {
    return isInHandler() && System.nanoTime() - startedAtNanos >= nanos;
  }

  /** See {@link Turn#waitsForLock}. */
  boolean waitsForLock() {
    return turn.waitsForLock();
  }

  boolean isReported() {
    return isReported.get();
  }

  private synchronized boolean hasStepThreads() {
    return !stepThreads.isEmpty();
  }

  /** Returns the threads that are in the handler or in one of its parallel steps. */
  synchronized List<Thread> threads() {
    return Stream.concat(turn.thread().stream(), stepThreads.stream()).toList();
  }

  /** Returns the id of a task that the handler waits for, if none of its threads works. */
  Optional<String> awaitedTask() {
    return awaited
        .first()
        .filter(any -> threads().stream().allMatch(it -> it.getState() != Thread.State.RUNNABLE));
  }

  /**
   * Fails the handler's waits for other tasks. The handler's callbacks get a thread of their own.
   */
  void failWaits(String why) {
    slots.executeStep(() -> awaited.failAll(why));
  }

  /** Notes that the handler has returned. */
  void recordResult() {
    hasResult = true;
  }

  boolean hasResult() {
    return hasResult;
  }

  void loseSlot() {
    hasLostSlot = true;
  }

  /**
   * Reports the end of a stopped run without waiting for its threads. Returns false, and does
   * nothing, if the run is just entering or leaving its handler.
   */
  boolean abandon() {
    if (withdraw()) {
      report(resultOf(turn.stoppedReport()), 0);
    } else if (isInHandler()) {
      loseSlot();
      report(resultOf(turn.stoppedReport()), System.nanoTime() - startedAtNanos);
    }
    return isReported();
  }

  // ---- for the handler's run

  @Override
  public void store(List<StepRequest> requests) throws InterruptedException {
    List<StepCommand> commands = executions.commands().of(id(), requests);
    if (unstored.isPresent()) {
      checkWanted();
      unstored.get().await(); // an interrupted step may have left its report under way
    }
    CountDownLatch next = new CountDownLatch(1);
    unstored = Optional.of(next);
    checkWanted();
    listener.stepped(run.id(), commands);
    next.await();
    checkWanted();
  }

  void checkWanted() {
    if (turn.isStopped()) {
      throw new CancellationException("the result of the task is no longer wanted");
    }
  }

  @Override
  public HistoryPage read(int from) throws InterruptedException {
    while (true) {
      checkWanted();
      try {
        return Stages.await(executions.calls().claims().read(id(), run.award().token(), from));
      } catch (TasksException e) {
        if (!e.isTemporary()) {
          throw new CancellationException(e.getMessage());
        }
        Thread.sleep(READ_PAUSE_MILLIS);
      }
    }
  }

  @Override
  public LargeValue putValue(Bytes content) throws InterruptedException {
    return values.store(content);
  }

  @Override
  public Bytes getValue(LargeValue value) throws InterruptedException {
    return values.read(value);
  }

  @Override
  public Optional<RunRoom> room() {
    return room;
  }

  @Override
  public Compat compat() {
    return isForApplication() ? executions.declarations.compat() : Compat.RELEASE_05;
  }

  @Override
  public void declareCompat(Compat ofKind) throws InterruptedException {
    if (isForApplication()) {
      executions.declarations.declareCompat(run.kind(), ofKind);
    }
  }

  @Override
  public void declareExact() throws InterruptedException {
    if (isForApplication()) {
      executions.declarations.declareExact(run.kind());
    }
  }

  @Override
  public void declareRetention(Optional<Duration> retention) throws InterruptedException {
    executions.declarations.declareRetention(run.kind(), retention);
  }

  @Override
  public void execute(Runnable work) {
    slots.executeStep(() -> runStep(work));
  }

  @Override
  public void executeKept(Runnable handlerRun) {
    slots.executeStep(spans.withAttempt(handlerRun));
  }

  @Override
  public Runnable enterThread() {
    enter();
    return this::leave;
  }

  private void runStep(Runnable work) {
    synchronized (this) {
      stepThreads.add(Thread.currentThread());
    }
    enter();
    try {
      work.run();
    } finally {
      leave();
      synchronized (this) {
        stepThreads.remove(Thread.currentThread());
      }
      reportIfLeft();
    }
  }

  @Override
  public Optional<String> obstacleToWait() {
    return locks
        .findHeld()
        .map(name ->
            "the handler holds the lock '%s' and would now wait, which ends its run; release the lock before the wait, for example inside the step that needs it"
                .formatted(name));
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    boolean isInterrupted = false;
    LockScope.begin();
    try {
      return spans.inStep(name, work, this::describe);
    } catch (Exception e) {
      isInterrupted =
          Thread.currentThread().isInterrupted()
              || StoredFailures.withCauses(e).anyMatch(InterruptedException.class::isInstance);
      throw e;
    } finally {
      LockScope.end(isInterrupted);
    }
  }

  @Override
  public RunOutput inBatch(RunInput task, Supplier<RunOutput> work) {
    TaskSpans own =
        TaskSpans.start(
            task.id(),
            task.kind(),
            1,
            task.metadata(),
            () -> Optional.of(executions.telemetry.get()));
    RunOutput end = own.inAttempt(work);
    own.end(end.outcome(), end.output(), Optional.empty());
    return end;
  }

  @Override
  public String describe(Throwable failure) {
    return Failures.describe(failure);
  }

  @Override
  public int level() {
    return level;
  }

  @Override
  public void warn(String message) {
    LOG.warn("Task '{}': {}", id(), message);
  }

  @Override
  public void warn(String message, Throwable failure) {
    LOG.warn("Task '{}': {}", id(), message, failure);
  }

  @Override
  public Door door() {
    return new PeerDoor(executions.calls(), interceptors(), () -> {}, () -> false);
  }

  @Override
  public Interceptors interceptors() {
    return executions.handlers.interceptorsOf(run.kind());
  }

  @Override
  public boolean isForApplication() {
    return !executions.handlers.isBuiltIn(run.kind());
  }

  @Override
  public void progress(String note) {
    listener.progressed(run.id(), note);
  }

  @Override
  public synchronized void print(String text) {
    printed.append(text, Math.max(0, text.length() - MAX_OUTPUT), text.length());
    printed.delete(0, Math.max(0, printed.length() - MAX_OUTPUT));
  }
}
