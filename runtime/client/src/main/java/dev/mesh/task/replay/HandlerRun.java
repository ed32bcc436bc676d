package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.replay.calls.StepCalls;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.KindPolicy;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunMode;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.HandlerWork;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepAdvice;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Step;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.usercode.LogFields;
import dev.mesh.task.usercode.ThreadGuard;
import dev.mesh.task.usercode.WorkingTry;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * One run of a handler, and the context that the handler gets. Thread-safe.
 *
 * <p>This class begins, stops and ends the run. {@link HandlerContext} and {@link TypedContext}
 * have the calls of the handler, and {@link RunParts} says where to find each rule.
 */
public final class HandlerRun extends TypedContext {

  private static final AtomicBoolean HAS_WARNED_OF_LEVEL_3 = new AtomicBoolean();

  private volatile Optional<Throwable> thrown = Optional.empty();

  public HandlerRun(RunInput task, RunHost host) {
    this(task, host, Parking.NONE);
  }

  public HandlerRun(RunInput task, RunHost host, Parking parking) {
    super(task, host, parking);
  }

  /** Calls the handler on this thread, and waits for its stage. */
  public RunOutput run(TaskHandler handler) {
    Instant start = parts.host.now();
    RunOutput own = runAlone(handler);
    boolean isOnlyState = parts.rules.policy().filter(it -> it.kind().isOnlyState()).isPresent();
    return isOnlyState ? new KeyBatch(parts.task, parts.host, handler, start).addTo(own) : own;
  }

  RunOutput runAlone(TaskHandler handler) {
    LogFields.Scope fields = parts.scopes.main.carried.logFields().enter();
    parts.threads.enter();
    try {
      parts.failures.loadClassesWith(
          Objects.requireNonNullElse(
              Thread.currentThread().getContextClassLoader(), handler.getClass().getClassLoader()));
      return parts.report.ofResult(resultOf(handler));
    } catch (Throwable failure) {
      thrown = Optional.of(failure);
      return parts.endings().afterFailure(StoredFailures.unwrap(failure));
    } finally {
      parts.steps.close();
      parts.unsent.close();
      parts.host.room().ifPresent(RunRoom::close);
      parts.scopes.main.carried.clear();
      fields.leave();
      parts.threads.leave();
    }
  }

  private Bytes resultOf(TaskHandler handler) throws Throwable {
    if (!parts.task.history().equals(HistoryPage.EMPTY)) {
      Optional<RunHistory.Entry> cancel =
          parts.gate.call(() -> parts.history.find(EntryKind.CANCEL));
      id = cancel.map(it -> it.value().asUtf8()).orElse(id);
      isCleanup = cancel.isPresent();
      parts.gate.quietRun(() -> {
        parts.warnings.load(parts.history);
        parts.defaults.load();
        parts.steps.load();
      });
    }
    parts.end.checkGoesOn();
    boolean isOfExactKind = handler instanceof KindHandler<?, ?> it && it.kind().isExact();
    declareCompat(isOfExactKind ? Compat.RELEASE_05 : parts.host.compat());
    if (isOfExactKind
        && Behaviour.TTL_OF_WRITER.isAt(parts.host.level())
        && (parts.task.hasKeyTtl() || Behaviour.HEARD_SIGNALS.isAt(parts.host.level()))) {
      declareExact();
    }
    parts.awaitRoom();
    byte[] value;
    try {
      value =
          parts.threads.guarded(
              "the handler", () -> parts.intercepted.callHandler(() -> call(handler)));
    } finally {
      parts.threads.lingerUntil(
          () -> !parts.threads.hasGuests() && !parts.unsent.shielded.isWorking());
      parts.end.throwFailure();
    }
    if (value == null) {
      throw Refusals.of("the handler of kind '%s' returned null as its result".formatted(kind()));
    } else if (value.length > parts.checks.maxResult()) {
      throw Refusals.of(
          RunTexts.tooLarge(value.length, parts.checks.maxResult())
              + parts.values.hint(value.length));
    }
    if (parts.end.decision().isPresent()) {
      return Bytes.EMPTY;
    }
    parts.endings().beforeResult();
    parts.host.room().ifPresent(RunRoom::recordResult);
    return parts.values.pack(Bytes.wrap(value));
  }

  private byte[] call(TaskHandler handler) throws Throwable {
    try {
      return await(handler.handle(this));
    } finally {
      parts.scopes.main.mute();
      parts.failures.revealFrames();
    }
  }

  private void declareExact() {
    try {
      parts.host.declareExact();
    } catch (InterruptedException e) {
      throw parts.end.workerFailed("declare that its kind is exact", e);
    }
  }

  private void declareCompat(Compat ofKind) {
    try {
      if (Behaviour.COMPAT_KINDS.isAt(parts.host.level())) {
        parts.host.declareCompat(ofKind);
      } else if (ofKind == Compat.RELEASE_04
          && Behaviour.NEXT_TASKS.isAt(parts.host.level())
          && !HAS_WARNED_OF_LEVEL_3.getAndSet(true)) {
        parts.host.warn(
            "MESH_COMPAT is 0.4, but at feature level 3 the mesh has the rules of 0.5 for streams, signals and keys; finish the upgrade to level 4");
      }
    } catch (InterruptedException e) {
      throw parts.end.workerFailed("declare the rules of its kind", e);
    }
  }

  private byte[] await(CompletionStage<byte[]> stage) throws Throwable {
    if (stage == null) {
      throw Refusals.of(
          "the handler of kind '%s' returned null in place of a stage".formatted(kind()));
    }
    return parts.returned.ofStage(stage);
  }

  /** Returns the report of a run that was stopped. Any thread may call this at any time. */
  public RunOutput stoppedReport() {
    return parts.report.ofStop(
        thread().filter(it -> !it.equals(Thread.currentThread())).isPresent());
  }

  /**
   * Returns what a stopped run has to report once more when its last thread has left it: the
   * results of uncancellable steps, which may have ended after {@link #stoppedReport}.
   */
  public List<StepRequest> lateResults() {
    return parts.unsent.shielded.lateResults();
  }

  // ---- for the worker

  /** Interrupts the handler, because its result is no longer wanted. */
  public synchronized void stop() {
    parts.end.stop();
    parts.steps.close();
    parts.unsent.close();
    parts.threads.interrupt(parts.unsent.shielded::interrupt);
  }

  /** Tells an exact run that its task is stopping. The run then reads its cancel, and settles. */
  public void noticeCancel() {
    parts.notices.cancel();
  }

  /**
   * Lets an exact run end before its next step, with all outcomes stored and the report of a
   * stopped run.
   */
  public void handOver() {
    parts.notices.handOver();
  }

  public boolean isStopped() {
    return parts.end.isStopped();
  }

  /** Returns whether an ended run has come across all that earlier runs have done. */
  public boolean hasMetWholeHistory() {
    return parts.history.isReplayed();
  }

  /** Returns whether a run has ended with the failure of a step or of another task. */
  public boolean hasThrownFailureOfCall() {
    return thrown.filter(it -> !parts.failures.sourcesOf(it).isEmpty()).isPresent();
  }

  /** Returns the exception for which the run has reported a failure. */
  public Optional<Throwable> failure() {
    return parts.report.reportedFailure;
  }

  /** Returns the thread that runs the handler now. */
  public Optional<Thread> thread() {
    return parts.threads.own();
  }

  // ---- for frameworks that call the handler

  public void aroundEachStep(StepAdvice advice) {
    parts.steps.advice = advice;
  }

  /**
   * Sets a check for the steps of all typed kinds in this JVM, which says where a step must not be.
   */
  public static void guardSteps(Supplier<Optional<String>> obstacle) {
    StepCalls.guard = obstacle;
  }

  /** Sets the guard of the threads of all handlers and steps in this JVM. */
  public static void guardThreads(ThreadGuard guard) {
    RunThreads.guard = guard;
  }

  /** Runs the handler's code on this thread, to which a framework may have moved it. */
  public <T, E extends Throwable> T onThisThread(HandlerWork<T, E> handler) throws E {
    return parts.threads.includeHandler(handler);
  }

  /**
   * Returns if advice may call the handler once more in this run, and otherwise ends the attempt.
   *
   * @param failure how the previous call of the handler has ended
   */
  public void enterAgain(Throwable failure) {
    if (!parts.gate.isClosed()) {
      parts.end.checkGoesOn();
      parts.gate.quietRun(() ->
          parts.observer().beforeReentry(failure, !parts.history.signals.lastTaken().isEmpty()));
    }
  }

  @Override
  public Object valueOf(Object work) throws Exception {
    return parts.returned.ofHandler(work);
  }

  @Override
  public Object valueOfJob(Object work) throws Exception {
    return parts.returned.ofJob(work);
  }

  @Override
  public WorkingTry workingTry() {
    return parts.steps.tries.present();
  }

  @Override
  public boolean waitsForFix() {
    return parts.rules.waitsForFix();
  }

  @Override
  public <T> Step<T> withRetriesOfTask(Step<T> step) {
    return parts.rules.policy().orElseThrow().withRetriesOf(parts.task.facts(), step);
  }

  @Override
  public void follow(Kind<?, ?> kind) {
    KindPolicy policy = new KindPolicy(kind);
    parts.follow(HandlerRules.typed(policy, parts.history, parts.host.level()));
    if (parts.rules.mode() == RunMode.OLDER_TASK
        && !Behaviour.EXACT_KINDS.isAt(parts.host.level())) {
      policy.warnOfLevel3(parts.host);
    }
    parts
        .rules
        .fixMark()
        .ifPresent(it -> policy.announceFix(it, parts.host, parts.history, parts.unsent));
    if (!parts.host.takesNotes()) {
      policy.warnOfLevel1(parts.host);
      return;
    }
    policy.announce(parts.task, parts.history, parts.unsent);
    try {
      parts.host.declareRetention(kind.retention());
    } catch (InterruptedException e) {
      throw parts.end.workerFailed("declare the retention of its kind", e);
    }
  }

  /** Fails the task for good, also if the handler has begun to wait. */
  public void failForGood(String why) {
    var _ = parts.end.refuse(why);
  }
}
