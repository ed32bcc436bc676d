package dev.mesh.task.service;

import dev.mesh.persistence.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardId;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * One run of a handler, and the context that the handler gets. The run waits for a slot first, and
 * then occupies the slot's thread until the handler's stage completes. A cancellation interrupts
 * that thread. Thread-safe.
 */
final class Execution implements TaskContext, Runnable {
  private static final int MAX_OUTPUT = 16_000;
  private static final int MAX_FRAMES = 100;

  /** A task that was awarded to this peer, with its kind and deadline. */
  record Run(AwardedTask award, String kind, long deadline) {
    AwardId id() {
      return new AwardId(award.id(), award.token());
    }
  }

  private final Run run;
  private final TaskHandler handler;
  private final int maxResult;
  private final Executions executions;
  private final Executions.Listener listener;
  private final RunSteps steps;

  /** Whether the run has started, or was withdrawn before it could start. */
  private final AtomicBoolean leftQueue = new AtomicBoolean();

  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean cancelled;
  private volatile long startedAt;
  private volatile TaskSpans spans = TaskSpans.NONE;
  private Thread thread;
  private final StringBuilder printed = new StringBuilder(0);

  Execution(
      Run run,
      TaskHandler handler,
      int maxResult,
      Executions executions,
      Executions.Listener listener,
      Tasks tasks) {
    this.run = run;
    this.handler = handler;
    this.maxResult = maxResult;
    this.executions = executions;
    this.listener = listener;
    this.steps = new RunSteps(run.award(), new LedgerSteps(), tasks);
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
    startedAt = System.nanoTime();
    if (cancelled) {
      fail(Outcome.PERMANENT_FAILURE, "cancelled");
      return;
    }
    try {
      // Log the start before enter() allows interrupts: an interrupt would close the log file.
      executions.started(run.award());
      listener.started(run.id());
      spans = TaskSpans.start(run);
      enter();
      CompletionStage<byte[]> stage = spans.inAttempt(() -> handler.handle(this));
      if (stage == null) {
        fail(
            Outcome.PERMANENT_FAILURE,
            "the handler of kind '" + kind() + "' returned null in place of a stage");
      } else {
        stage.whenComplete(this::handled);
        ended.await();
      }
    } catch (Throwable failure) {
      handled(null, failure);
      if (failure instanceof OutOfMemoryError fatal) {
        throw fatal;
      }
    } finally {
      leave();
    }
  }

  /** Interrupts the handler, because its result is no longer wanted. */
  synchronized void cancel() {
    cancelled = true;
    steps.cancel();
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Returns the state of the handler; empty if it is not running. */
  synchronized Optional<RunningHandler> inspect() {
    return Optional.ofNullable(thread)
        .map(it -> Stream.of(it.getStackTrace()).limit(MAX_FRAMES).map(Object::toString).toList())
        // Encoding as UTF-8 and back replaces unpaired surrogates, which cannot be sent.
        .map(stack -> new RunningHandler(stack, Bytes.utf8(printed.toString()).asUtf8()));
  }

  private synchronized void enter() {
    thread = Thread.currentThread();
    if (cancelled) {
      thread.interrupt();
    }
  }

  /** Frees the thread. Clears an interrupt that was meant for this run. */
  private synchronized void leave() {
    thread = null;
    Thread.interrupted();
    if (cancelled) {
      fail(Outcome.PERMANENT_FAILURE, "cancelled");
    }
  }

  private void handled(byte[] value, Throwable failure) {
    Throwable cause = failure == null ? null : Failures.unwrap(failure);
    if (steps.suspendedFor().isPresent()) {
      end(Outcome.SUSPENDED, steps.suspendedFor().get().toBytes());
    } else if (cause instanceof PermanentFailure || cause instanceof InvalidTaskException) {
      fail(Outcome.PERMANENT_FAILURE, String.valueOf(cause.getMessage()));
    } else if (cause != null) {
      fail(Outcome.FAILURE, Failures.describe(cause));
    } else if (value == null) {
      fail(
          Outcome.PERMANENT_FAILURE,
          "the handler of kind '" + kind() + "' returned null as its result");
    } else if (value.length > maxResult) {
      fail(Outcome.PERMANENT_FAILURE, RunTexts.tooLarge(value.length, maxResult));
    } else if (steps.leftOutError().isPresent()) {
      fail(Outcome.FAILURE, steps.leftOutError().get());
    } else {
      end(Outcome.SUCCESS, Bytes.wrap(value));
    }
  }

  private void fail(Outcome how, String error) {
    end(how, Bytes.utf8(RunTexts.shortenError(error)));
  }

  private synchronized void end(Outcome outcome, Bytes output) {
    if (ended.getCount() > 0) {
      ended.countDown();
      steps.cancel();
      spans.end(outcome, output);
      long nanos = System.nanoTime() - startedAt;
      executions.ended(run.id(), outcome, nanos);
      listener.ended(run.id(), outcome, output, nanos);
    }
  }

  // ---- the handler's context

  @Override
  public String id() {
    return run.award().id();
  }

  @Override
  public String kind() {
    return run.kind();
  }

  @Override
  public byte[] payload() {
    return run.award().content().payload().toArray();
  }

  @Override
  public int attempt() {
    return run.award().attempt();
  }

  @Override
  public long token() {
    return run.award().token();
  }

  @Override
  public Optional<Instant> deadline() {
    return run.deadline() == Long.MAX_VALUE
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(run.deadline()));
  }

  @Override
  public void progress(String note) {
    listener.progressed(run.id(), RunTexts.shortenProgress(note));
  }

  @Override
  public synchronized void print(String text) {
    printed.append(text, Math.max(0, text.length() - MAX_OUTPUT), text.length());
    printed.delete(0, Math.max(0, printed.length() - MAX_OUTPUT));
  }

  @Override
  public boolean cancelled() {
    return cancelled;
  }

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    return steps.step(name, () -> spans.inStep(name, work));
  }

  @Override
  public void sleep(Duration duration) {
    steps.sleep(duration);
  }

  @Override
  public byte[] signal(String name) {
    return steps.signal(name);
  }

  @Override
  public byte[] run(Task task) throws InterruptedException {
    return steps.run(task);
  }

  @Override
  public boolean version(String name) {
    return steps.version(name);
  }

  /** Records that the ledger has stored a step. */
  void stored(String step) {
    steps.stored(step);
  }

  /** Passes finished steps on to the worker. */
  private final class LedgerSteps implements RunSteps.Store {
    @Override
    public void add(Step step) {
      listener.stepped(run.id(), step);
    }

    @Override
    public void flush() {
      listener.flush();
    }
  }
}
