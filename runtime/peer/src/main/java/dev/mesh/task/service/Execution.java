package dev.mesh.task.service;

import dev.mesh.persistence.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.HistoryPage;
import dev.mesh.task.replay.RunHost;
import dev.mesh.task.replay.RunOutput;
import dev.mesh.task.replay.RunTexts;
import dev.mesh.task.replay.StepRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Hosts one {@link HandlerRun} at this peer. The run waits for a slot first, and then occupies the
 * slot's thread until the handler's stage completes. Thread-safe.
 */
final class Execution implements RunHost, Runnable {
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

  /** The commands that the handler waits for the ledger to store. */
  private record Unstored(String lastEntry, CountDownLatch stored) {}

  private final Run run;
  private final TaskHandler handler;
  private final Executions executions;
  private final Executions.Listener listener;
  private final HandlerRun handlerRun;

  /** Whether the run has started, or was withdrawn before it could start. */
  private final AtomicBoolean leftQueue = new AtomicBoolean();

  private volatile Optional<Unstored> unstored = Optional.empty();
  private volatile TaskSpans spans = TaskSpans.NONE;
  private final StringBuilder printed = new StringBuilder(0);

  Execution(
      Run run,
      TaskHandler handler,
      int maxResult,
      Executions executions,
      Executions.Listener listener) {
    this.run = run;
    this.handler = handler;
    this.executions = executions;
    this.listener = listener;
    this.handlerRun =
        new HandlerRun(
            TaskContents.inputOf(run.award(), run.kind(), run.deadline(), maxResult), this);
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
    long startedAt = System.nanoTime();
    Result result;
    try {
      result = handlerRun.isStopped() ? resultOf(handlerRun.stoppedReport()) : runHandler();
    } catch (Exception failure) {
      Bytes error = Bytes.utf8(RunTexts.shortenError(describe(failure)));
      result = resultOf(new RunOutput(Outcome.FAILURE, error, List.of()));
    }
    spans.end(result.outcome(), result.output());
    long nanos = System.nanoTime() - startedAt;
    executions.ended(run.id(), result.outcome(), nanos);
    listener.ended(result, nanos);
  }

  private Result runHandler() throws Exception {
    // Log the start before the run allows interrupts: an interrupt would close the log file.
    executions.started(run.award());
    listener.started(run.id());
    spans = TaskSpans.start(run);
    // The children in the report belong to the attempt's span, too.
    return spans.inAttempt(() -> resultOf(handlerRun.run(handler)));
  }

  private Result resultOf(RunOutput report) {
    return executions.commands().resultOf(id(), run.award().token(), report);
  }

  /** Interrupts the handler, because its result is no longer wanted. */
  void cancel() {
    handlerRun.stop();
    unstored.ifPresent(it -> it.stored().countDown());
  }

  /** Returns the state of the handler; empty if it is not running. */
  synchronized Optional<RunningHandler> inspect() {
    return handlerRun
        .thread()
        .map(it -> Stream.of(it.getStackTrace()).limit(MAX_FRAMES).map(Object::toString).toList())
        // Encoding as UTF-8 and back replaces unpaired surrogates, which cannot be sent.
        .map(stack -> new RunningHandler(stack, Bytes.utf8(printed.toString()).asUtf8()));
  }

  /** Lets the handler go on, because the ledger has stored its commands. */
  void stored(String lastEntry) {
    unstored
        .filter(it -> it.lastEntry().equals(lastEntry))
        .ifPresent(it -> it.stored().countDown());
  }

  // ---- for the handler's run

  @Override
  public void store(List<StepRequest> requests) throws InterruptedException {
    List<StepCommand> commands = executions.commands().of(id(), requests);
    Unstored next = new Unstored(commands.get(commands.size() - 1).entry(), new CountDownLatch(1));
    unstored = Optional.of(next);
    checkWanted();
    listener.stepped(run.id(), commands);
    next.stored().await();
    checkWanted();
  }

  private void checkWanted() {
    if (handlerRun.isStopped()) {
      throw new CancellationException("the result of the task is no longer wanted");
    }
  }

  @Override
  public HistoryPage read(int from) throws InterruptedException {
    while (true) {
      checkWanted();
      try {
        return Stages.await(executions.claims().read(id(), run.award().token(), from));
      } catch (TasksException e) {
        if (!e.isTemporary()) {
          throw new CancellationException(e.getMessage());
        }
        Thread.sleep(READ_PAUSE_MILLIS);
      }
    }
  }

  @Override
  public void execute(Runnable work) {
    executions.runStep(work);
  }

  @Override
  public byte[] inStep(String name, Callable<byte[]> work) throws Exception {
    return spans.inStep(name, work);
  }

  @Override
  public String describe(Throwable failure) {
    return Failures.describe(failure);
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
