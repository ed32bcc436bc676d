package dev.mesh.task.replay;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.UnknownFields;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.ledger.Stand;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Kind;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * One run of a handler, and the context that the handler gets. Thread-safe.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>which entries each call has: {@link StepCalls}, {@link ChildCalls}; the state of a key:
 *       {@link KeyState};
 *   <li>changed code and outcomes: {@link Flow}, with {@link ChildChecks} and {@link ReadTypes};
 *   <li>waits and notes: {@link Waits}; cancels: {@link Cancellation};
 *   <li>when a request leaves: {@link Outbox};
 *   <li>parallel steps and their retries: {@link StepRunner};
 *   <li>failures that the handler catches: {@link StoredFailures};
 *   <li>how the run ends: {@link #run}.
 * </ul>
 */
public final class HandlerRun extends ChildCalls {
  private static final List<StepRequest> BEGUN =
      List.of(new StepRequest.Plain(StepCommand.Store.BEGUN));

  private static volatile Supplier<Optional<String>> stepGuard = Optional::empty;

  /** The thread inside {@link #run}. Guarded by this run. */
  private Optional<Thread> thread = Optional.empty();

  /** The task that this one cleans up after, or else this task. */
  private volatile String id;

  private volatile boolean isCleanup;
  private volatile boolean knowsAttempt;
  private final KeyState keyState = new KeyState(history, end);

  public HandlerRun(RunInput task, RunHost host) {
    super(task, host);

    this.id = task.id();
  }

  /** Calls the handler on this thread, and waits for its stage. */
  public RunOutput run(TaskHandler handler) {
    enter();
    try {
      failures.loadClassesWith(
          Objects.requireNonNullElse(
              Thread.currentThread().getContextClassLoader(), handler.getClass().getClassLoader()));
      return logged(report(Outcome.SUCCESS, resultOf(handler), Optional.empty()));
    } catch (Throwable failure) {
      return logged(report(StoredFailures.unwrap(failure)));
    } finally {
      steps.close();
      outbox.close();
      leave();
    }
  }

  private RunOutput logged(RunOutput report) {
    Outcome outcome = report.outcome();
    if (rules.isPresent() && (outcome.isFailure() || outcome == Outcome.WRONG_VERSION)) {
      host.warn("an attempt has failed: " + report.output().asUtf8());
    }
    return report;
  }

  private Bytes resultOf(TaskHandler handler) throws Throwable {
    if (!task.history().equals(HistoryPage.EMPTY)) {
      Optional<RunHistory.Entry> cancel = call(() -> history.find(StepNames.CANCEL));
      id = cancel.map(it -> it.value().asUtf8()).orElse(id);
      isCleanup = cancel.isPresent();
    }
    end.checkGoesOn();
    byte[] value = await(handler.handle(this));
    if (value == null) {
      throw new PermanentFailure(
          "the handler of kind '%s' returned null as its result".formatted(kind()));
    } else if (value.length > maxResult()) {
      throw new PermanentFailure(
          RunTexts.tooLarge(value.length, maxResult()) + values.hint(value.length));
    }
    return end.decision().isPresent()
        ? Bytes.EMPTY
        : values.pack(call(() -> flow.complete(Bytes.wrap(value))));
  }

  private byte[] await(CompletionStage<byte[]> stage) throws Throwable {
    if (stage == null) {
      throw new PermanentFailure(
          "the handler of kind '%s' returned null in place of a stage".formatted(kind()));
    }
    CountDownLatch ended = new CountDownLatch(1);
    AtomicReference<byte[]> result = new AtomicReference<>();
    AtomicReference<Throwable> error = new AtomicReference<>();
    stage.whenComplete(
        (value, failure) -> {
          result.set(value);
          error.set(failure);
          ended.countDown();
        });
    if (ended.getCount() > 0) {
      ended.await();
    }
    if (error.get() != null) {
      throw error.get();
    }
    return result.get();
  }

  private RunOutput report(Throwable failure) {
    if (isCleanup && StoredFailures.withCauses(failure).anyMatch(Cancelled.class::isInstance)) {
      try {
        return report(Outcome.SUCCESS, call(() -> flow.complete(Bytes.EMPTY)), Optional.empty());
      } catch (Throwable other) {
        return fail(other);
      }
    }
    return fail(failure);
  }

  private RunOutput fail(Throwable failure) {
    if (failures.comesAgain(failure) && !history.isReplayed()) {
      // Other code has caught this failure, and gone on.
      return report(Outcome.WRONG_VERSION, Bytes.utf8(flow.leftOut("fails")), Optional.empty());
    }
    boolean isFinal =
        failure instanceof PermanentFailure || failure instanceof InvalidTaskException;
    boolean isWrongVersion =
        failure instanceof WrongVersion
            || StoredFailures.withCauses(failure)
                .anyMatch(
                    it -> it instanceof UnstoredFailure || it.equals(end.unhandled().orElse(null)));
    String error =
        isFinal || isWrongVersion ? String.valueOf(failure.getMessage()) : host.describe(failure);
    Outcome outcome = isFinal ? Outcome.PERMANENT_FAILURE : Outcome.FAILURE;
    return report(
        isWrongVersion ? Outcome.WRONG_VERSION : outcome,
        Bytes.utf8(RunTexts.shortenError(error)),
        Optional.of(failure));
  }

  /** Returns the report of an end, unless one of the handler's calls has decided another end. */
  private RunOutput report(Outcome ownOutcome, Bytes ownOutput, Optional<Throwable> thrown) {
    Optional<RunEnd.Decision> decided = end.decision();
    Outcome outcome = decided.map(RunEnd.Decision::outcome).orElse(ownOutcome);
    Bytes output = decided.map(RunEnd.Decision::output).orElse(ownOutput);
    Thread.interrupted(); // an interrupt that the handler has left must not cut the report short
    if (end.isStopped() || outcome == Outcome.STEP) {
      return lastReport();
    } else if (!caller.compareAndSet(null, Thread.currentThread())) {
      return new RunOutput(Outcome.PERMANENT_FAILURE, Bytes.utf8(OVERLAP), List.of());
    }
    try {
      if (end.decision().isEmpty()) {
        steps.drain();
        outcome =
            outcome == Outcome.FAILURE && isFinal(thrown.orElseThrow())
                ? Outcome.PERMANENT_FAILURE
                : outcome;
        if (outcome != Outcome.SUCCESS) {
          boolean isRetried = outcome == Outcome.FAILURE && host.takesNotes();
          steps.dropUnseenFailures(
              it ->
                  isRetried
                      && StoredFailures.withCauses(thrown.orElseThrow()).noneMatch(it::equals));
        }
      }
      if (outcome.isFailure() && rules.isPresent()) {
        addNotesOfKind(thrown.filter(any -> end.decision().isEmpty()));
      }
      List<StepRequest> requests = lastRequests(outcome, output);
      return end.isStopped() ? lastReport() : new RunOutput(outcome, output, requests);
    } catch (InterruptedException | CancellationException over) {
      return lastReport();
    } catch (PermanentFailure refusal) {
      return new RunOutput(Outcome.PERMANENT_FAILURE, Bytes.utf8(refusal.getMessage()), List.of());
    }
  }

  private void addNotesOfKind(Optional<Throwable> thrown) throws InterruptedException {
    if (!host.takesNotes()) {
      host.warn("peers of 0.3 know only the task's own retries, and not those of its kind");
      return;
    }
    for (StepRequest note : rules.orElseThrow().notesFor(task, thrown)) {
      outbox.add(note);
    }
  }

  /** Returns whether a retry would end the same way, because the failure is stored for good. */
  private boolean isFinal(Throwable failure) throws InterruptedException {
    boolean mayUndo = host.takesNotes() && !flow.hasUnmarkedSignal();
    return failures.comesAgain(failure) && !(mayUndo && failures.undo(failure, history));
  }

  private List<StepRequest> lastRequests(Outcome outcome, Bytes output)
      throws InterruptedException {
    boolean isEnd = outcome == Outcome.SUCCESS || outcome.isFailure();
    Optional<Stand> timeOut =
        isEnd && host.takesNotes() && end.decision().isEmpty()
            ? flow.withdrawTimeOut()
            : Optional.empty();
    history.addTags();
    history.addState();
    Optional<StepRequest> nextState = keyState.change();
    if (nextState.isPresent() && (outcome == Outcome.SUCCESS || outcome == Outcome.CONTINUED)) {
      outbox.add(nextState.get());
    }
    if (timeOut.isPresent()) {
      history.note(timeOut.get());
    } else if (outcome != Outcome.SUCCESS
        && outcome.isAnsweredWithTask()
        && (waits.hasRunStep() || history.hasUndone())) {
      // A step that has failed is no longer open, so that a fix may replace it.
      history.note(history.standWith(steps.working()));
    }
    List<StepRequest> requests =
        new ArrayList<>(outbox.takeRest(output.length(), outcome != Outcome.SUCCESS));
    if (waits.hasUnknownStep() && requests.stream().noneMatch(StepRequest::showsSteps)) {
      requests.addAll(0, BEGUN);
    }
    return requests;
  }

  /**
   * Tells the ledger that no step of a stopped run works any more, so that a clean-up may begin.
   */
  private RunOutput lastReport() {
    return outbox.isBegunStored() && !steps.hasThreads()
        ? new RunOutput(Outcome.STEP, Bytes.EMPTY, BEGUN)
        : stoppedReport();
  }

  /** Returns the report of a run that was stopped. Any thread may call this at any time. */
  public RunOutput stoppedReport() {
    List<StepRequest> marks = new ArrayList<>(waits.hasUnknownStep() ? BEGUN : List.of());
    boolean isAbandoned = thread().filter(it -> !it.equals(Thread.currentThread())).isPresent();
    if (!marks.isEmpty() && host.takesNotes() && (isAbandoned || steps.hasThreads())) {
      marks.add(new StepRequest.Plain(StepCommand.Store.WORKING)); // the clean-up must still wait
    }
    return new RunOutput(Outcome.STEP, Bytes.EMPTY, marks);
  }

  // ---- for the worker

  /** Interrupts the handler, because its result is no longer wanted. */
  public synchronized void stop() {
    end.stop();
    steps.close();
    outbox.close();
    thread.ifPresent(Thread::interrupt);
  }

  public boolean isStopped() {
    return end.isStopped();
  }

  /** Returns the thread that runs the handler now. */
  @Override
  public synchronized Optional<Thread> thread() {
    return thread;
  }

  private synchronized void enter() {
    thread = Optional.of(Thread.currentThread());
  }

  /** Frees the thread. Clears an interrupt that was meant for this run. */
  private synchronized void leave() {
    thread = Optional.empty();
    Thread.interrupted();
  }

  // ---- for frameworks that call the handler

  /** Calls the work of a step, on the thread that does that work. */
  public interface StepAdvice {
    byte[] call(String step, Callable<byte[]> work) throws Exception;
  }

  public void aroundEachStep(StepAdvice advice) {
    steps.advice = advice;
  }

  /**
   * Sets a check for the steps of all typed kinds in this JVM, which says where a step must not be.
   */
  public static void guardSteps(Supplier<Optional<String>> obstacle) {
    stepGuard = obstacle;
  }

  @Override
  Optional<String> obstacleToStep() {
    return stepGuard.get();
  }

  @Override
  public void follow(Kind<?, ?> kind) {
    rules = Optional.of(new KindRules(kind));
    failures.hasCauses = true;
    steps.warnsOfRetries = true;
    stickyCancel();
    if (host.takesNotes()) {
      rules.get().announce(history, outbox);
      try {
        host.declareRetention(kind.retention());
      } catch (InterruptedException e) {
        throw end.workerFailed("declare the retention of its kind", e);
      }
    } else {
      rules.get().warnOfLevel1(host);
    }
  }

  /** Fails the task for good, also if the handler has begun to wait. */
  public void failForGood(String why) {
    PermanentFailure unused = end.refuse(why);
  }

  // ---- the handler's context

  @Override
  public String id() {
    return id;
  }

  @Override
  public String kind() {
    return task.kind();
  }

  @Override
  public byte[] payload() {
    return values.unpack(task.payload()).toArray();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T payloadAs(Type type) {
    T payload = super.payloadAs(type);
    if (types.hasChanged(types.use(type))) {
      try {
        UnknownFields.checkNoneIsRenamed(payload(), payload);
      } catch (IllegalArgumentException e) {
        throw end.wrongVersion("the handler cannot use its payload: " + e.getMessage());
      }
    } else if (rules.isPresent()
        && task.attempt() == 1
        && LargeValue.lengthBehind(task.payload()) == 0) {
      UnknownFields.mismatch(payload(), payload)
          .ifPresent(it -> host.warn("check the spelling in its payload: " + it));
    }
    return payload;
  }

  @Override
  public <T> Optional<T> keyState(TypeReference<T> type) {
    return quietCall(() -> keyState.read(type.getType()));
  }

  @Override
  public void setKeyState(Object value) {
    quietCall(
        () -> {
          keyState.write(value);
          return value;
        });
  }

  @Override
  public int attempt() {
    knowsAttempt = true;
    return task.attempt();
  }

  @Override
  boolean knowsAttempt() {
    return knowsAttempt;
  }

  @Override
  public long token() {
    return task.token();
  }

  @Override
  public Optional<Instant> deadline() {
    return task.deadline();
  }

  @Override
  public TaskMetadata metadata() {
    return task.metadata();
  }

  @Override
  public void progress(String note) {
    host.progress(RunTexts.shortenProgress(note));
  }

  @Override
  public void print(String text) {
    host.print(text);
  }

  @Override
  public boolean cancelled() {
    // A clean-up step must not take the cancel for its own, so only the code between steps sees it.
    boolean isBetweenSteps = caller.get() == null && !steps.isOnStepThread();
    return end.isStopped() || (isCleanup && isBetweenSteps && cancels.isReached());
  }
}
