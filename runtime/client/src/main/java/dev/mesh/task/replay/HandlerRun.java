package dev.mesh.task.replay;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.release05.Namesakes;
import dev.mesh.release05.Origins;
import dev.mesh.release05.Repeats;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.calls.CallChecks;
import dev.mesh.task.replay.calls.Calls;
import dev.mesh.task.replay.calls.Checkpoints;
import dev.mesh.task.replay.calls.ChildCalls;
import dev.mesh.task.replay.calls.Handles;
import dev.mesh.task.replay.calls.InterceptedRun;
import dev.mesh.task.replay.calls.KeyState;
import dev.mesh.task.replay.calls.OutputCalls;
import dev.mesh.task.replay.calls.PayloadCalls;
import dev.mesh.task.replay.calls.ReturnedWork;
import dev.mesh.task.replay.calls.RunValues;
import dev.mesh.task.replay.calls.StepCalls;
import dev.mesh.task.replay.calls.StoredDefaults;
import dev.mesh.task.replay.calls.WaitCalls;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.CallNames;
import dev.mesh.task.replay.flow.Cancellation;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.ReadTypes;
import dev.mesh.task.replay.flow.RunThreads;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.flow.Waits;
import dev.mesh.task.replay.history.ChildChecks;
import dev.mesh.task.replay.history.FailureLog;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.KindPolicy;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.HandlerWork;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.Parking;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepAdvice;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Vote;
import dev.mesh.task.transfer.RunRoom;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.task.usercode.LogFields;
import dev.mesh.task.usercode.ThreadContext;
import dev.mesh.task.usercode.ThreadGuard;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * One run of a handler, and the context that the handler gets. Thread-safe.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>which entries each call has: {@link StepCalls}, {@link WaitCalls}, {@link ChildCalls},
 *       {@link OutputCalls}; the state of a key: {@link KeyState}, {@link KeyBatch};
 *   <li>which use of a repeated name a call is: {@link CallNames}, with {@link Namesakes};
 *   <li>typed values: {@link RunValues}, with {@link PayloadCalls}, {@link StoredDefaults} and
 *       {@link RunWarnings};
 *   <li>large values: {@link ValueTransfers}, with {@link RunRoom};
 *   <li>what typed kinds do differently: {@link HandlerRules};
 *   <li>changed code and outcomes: {@link Flow}, with {@link ChildChecks} and {@link ReadTypes};
 *   <li>waits and notes: {@link Waits}, with {@link Parking}; cancels: {@link Cancellation};
 *   <li>when a request leaves: {@link UnsentRequests};
 *   <li>parallel steps and their retries: {@link StepRunner}, with {@code UnseenFailures};
 *   <li>the handler's threads: {@link RunThreads}; its futures: {@link ReturnedWork};
 *   <li>retries of the application's own: {@link Repeats};
 *   <li>failures that the handler catches: {@link StoredFailures};
 *   <li>interceptors: {@link InterceptedRun};
 *   <li>how the run ends: {@link RunReport}, with {@link FailureLog}.
 * </ul>
 */
public final class HandlerRun implements KindHandler.Run {

  private static final AtomicBoolean HAS_WARNED_OF_LEVEL_3 = new AtomicBoolean();

  private final RunHost host;
  private final Parking parking;
  private final RunEnd end = new RunEnd();
  private final UnsentRequests unsent;
  private final RunHistory history;
  private final ValueTransfers values;
  private final StoredFailures failures;
  private final StepRunner steps;
  private final Cancellation cancels;
  private final RunWarnings warnings;
  private final StoredDefaults defaults;
  private final PayloadCalls payloads;
  private final Namesakes namesakes;
  private final Flow flow;
  private final CallGate gate;
  private final CallChecks checks;
  private final KeyState keyState;
  private final StepCalls stepCalls;
  private final WaitCalls waitCalls;
  private final ChildCalls childCalls;
  private final OutputCalls outputCalls;
  private final RunReport report;
  private final ThreadContext context;
  private final RunThreads threads;
  private final Repeats repeats;
  private final ReturnedWork returned;
  private final InterceptedRun intercepted;

  /** The latest award of the task. */
  private volatile RunInput task;

  private volatile HandlerRules rules = HandlerRules.UNTYPED;

  /** The task that this one cleans up after, or else this task. */
  private volatile String id;

  private volatile boolean isCleanup;
  private volatile Optional<Throwable> thrown = Optional.empty();

  public HandlerRun(RunInput task, RunHost host) {
    this(task, host, Parking.NONE);
  }

  public HandlerRun(RunInput task, RunHost host, Parking parking) {
    this.task = task;
    this.parking = parking;
    this.host = host;
    this.id = task.id();
    Supplier<HandlerRules> present = () -> rules;

    unsent = new UnsentRequests(host);
    history = new RunHistory(task.history(), host, unsent);
    values = new ValueTransfers(host, host::room, end::workerFailed);
    warnings = new RunWarnings(task.kind(), host, unsent);
    failures = new StoredFailures(end, host, present, warnings);
    FailureLog log = new FailureLog(host, history, unsent);
    context = new ThreadContext(task.id(), task.kind(), warnings::add);
    threads = new RunThreads(end, warnings, context);
    steps = new StepRunner(history, unsent, host, failures, end, values, log, threads);
    intercepted =
        new InterceptedRun(() -> this.task, () -> id, context, host.interceptors(), steps.sources);
    cancels = new Cancellation(history, steps, end, present);
    ReadTypes types = new ReadTypes(history);
    namesakes = new Namesakes(history, host, end, present, warnings);
    Waits waits =
        new Waits(task, host, history, unsent, steps, end, cancels, types, namesakes, this::park);
    flow = new Flow(history, steps, end, failures, cancels, waits, host);

    gate = new CallGate(end, history, steps, failures, host);
    checks = new CallChecks(task, host, values, end);
    defaults = new StoredDefaults(history, host, gate, values, warnings, this::isOnHandlerThread);
    RunValues typed = new RunValues(host, warnings, defaults, present);
    keyState = new KeyState(history, gate, typed, end, cancels, Origins::match);
    Handles handles = new Handles(host, gate, flow, types, values, typed, end, present);
    CallNames names = new CallNames(end, present, namesakes);
    Calls calls = new Calls(gate, names, checks, handles, typed, flow, end);
    payloads = new PayloadCalls(task, host, calls, types, values, present);
    repeats = new Repeats(history, steps, failures, names, namesakes, host, present, end, warnings);
    returned =
        new ReturnedWork(end, gate, threads, repeats, warnings, () -> rules.followsRelease04(host));
    stepCalls =
        new StepCalls(
            calls,
            steps,
            new Checkpoints(history, unsent, host, calls),
            cancels,
            present,
            intercepted::wrapStep,
            returned,
            repeats);
    waitCalls = new WaitCalls(calls, history);
    childCalls =
        new ChildCalls(
            calls, history, cancels, values, new ChildChecks(history, host, end), intercepted);
    outputCalls = new OutputCalls(calls, history, unsent, steps.sources, this::isOnHandlerThread);
    report =
        new RunReport(
            () -> this.task,
            host,
            calls,
            history,
            unsent,
            steps,
            failures,
            waits,
            keyState,
            log,
            warnings,
            present);
  }

  /** Calls the handler on this thread, and waits for its stage. */
  public RunOutput run(TaskHandler handler) {
    Instant start = host.now();
    RunOutput own = runAlone(handler);
    boolean isOnlyState = rules.policy().filter(it -> it.kind().isOnlyState()).isPresent();
    return isOnlyState ? new KeyBatch(task, host, handler, start).addTo(own) : own;
  }

  RunOutput runAlone(TaskHandler handler) {
    LogFields.Scope fields = context.logFields().enter();
    threads.enter();
    try {
      failures.loadClassesWith(
          Objects.requireNonNullElse(
              Thread.currentThread().getContextClassLoader(), handler.getClass().getClassLoader()));
      return report.ofResult(resultOf(handler));
    } catch (Throwable failure) {
      thrown = Optional.of(failure);
      return report.ofFailure(StoredFailures.unwrap(failure), isCleanup);
    } finally {
      steps.close();
      unsent.close();
      host.room().ifPresent(RunRoom::close);
      context.clear();
      fields.leave();
      threads.leave();
    }
  }

  private Bytes resultOf(TaskHandler handler) throws Throwable {
    if (!task.history().equals(HistoryPage.EMPTY)) {
      Optional<RunHistory.Entry> cancel = gate.call(() -> history.find(EntryKind.CANCEL));
      id = cancel.map(it -> it.value().asUtf8()).orElse(id);
      isCleanup = cancel.isPresent();
      gate.quietRun(
          () -> {
            warnings.load(history);
            defaults.load();
            steps.load();
            namesakes.load();
          });
    }
    end.checkGoesOn();
    declareCompat();
    awaitRoom();
    byte[] value;
    try {
      value =
          threads.guarded(
              "the handler", () -> intercepted.callHandler(() -> await(handler.handle(this))));
    } finally {
      threads.lingerUntil(() -> !threads.hasGuests() && !unsent.shielded.isWorking());
      end.throwFailure();
    }
    if (value == null) {
      throw new PermanentFailure(
          "the handler of kind '%s' returned null as its result".formatted(kind()));
    } else if (value.length > checks.maxResult()) {
      throw new PermanentFailure(
          RunTexts.tooLarge(value.length, checks.maxResult()) + values.hint(value.length));
    }
    return end.decision().isPresent()
        ? Bytes.EMPTY
        : values.pack(gate.call(() -> flow.complete(Bytes.wrap(value))));
  }

  private void declareCompat() {
    try {
      if (Behaviour.COMPAT_KINDS.isAt(host.level())) {
        host.declareCompat();
      } else if (host.compat() == Compat.RELEASE_04
          && Behaviour.NEXT_TASKS.isAt(host.level())
          && !HAS_WARNED_OF_LEVEL_3.getAndSet(true)) {
        host.warn(
            "MESH_COMPAT is 0.4, but at feature level 3 the mesh has the rules of 0.5 for streams, signals and keys; finish the upgrade to level 4");
      }
    } catch (InterruptedException e) {
      throw end.workerFailed("declare the rules of its kind", e);
    }
  }

  private void awaitRoom() {
    try {
      if (host.room().isPresent()) {
        host.room().get().begin();
      }
    } catch (InterruptedException e) {
      throw end.workerFailed("wait for room in the heap", e);
    }
  }

  /** Stays in a wait until the task is awarded again. Returns false if the run must end. */
  private boolean park(Bytes wait) throws InterruptedException {
    if (!parking.isOffered() || steps.hasThreads()) {
      return false;
    } else if (unsent.hasChunksOutsideSteps() || !isOnHandlerThread()) {
      warnings.add(
          isOnHandlerThread()
              ? "the run is not kept alive, because it emits outside steps; emit inside a step"
              : "the run is not kept alive, because it waits on another thread than its own; wait on the handler's thread");
      return false;
    }
    RunOutput output = report.ofWait(wait);
    host.room().ifPresent(RunRoom::close);
    // The handler has the payload as bytes, and as its own objects.
    long payloadBytes = 2L * (task.payload().length() + LargeValue.lengthBehind(task.payload()));
    Optional<RunInput> next = parking.park(output, history.heapBytes() + payloadBytes);
    if (next.isPresent()) {
      task = next.get();
      end.checkGoesOn();
      unsent.reopen(output.requests());
      history.resume(task.history());
      rules.policy().ifPresent(it -> it.announce(history, unsent));
      awaitRoom();
    }
    return next.isPresent();
  }

  private byte[] await(CompletionStage<byte[]> stage) throws Throwable {
    if (stage == null) {
      throw new PermanentFailure(
          "the handler of kind '%s' returned null in place of a stage".formatted(kind()));
    }
    return returned.ofStage(stage);
  }

  /** Returns the report of a run that was stopped. Any thread may call this at any time. */
  public RunOutput stoppedReport() {
    return report.ofStop(thread().filter(it -> !it.equals(Thread.currentThread())).isPresent());
  }

  /**
   * Returns what a stopped run has to report once more when its last thread has left it: the
   * results of uncancellable steps, which may have ended after {@link #stoppedReport}.
   */
  public List<StepRequest> lateResults() {
    return unsent.shielded.lateResults();
  }

  // ---- for the worker

  /** Interrupts the handler, because its result is no longer wanted. */
  public synchronized void stop() {
    end.stop();
    steps.close();
    unsent.close();
    threads.interrupt(unsent.shielded::interrupt);
  }

  public boolean isStopped() {
    return end.isStopped();
  }

  /** Returns whether an ended run has come across all that earlier runs have done. */
  public boolean hasMetWholeHistory() {
    return history.isReplayed();
  }

  /** Returns whether a run has ended with the failure of a step or of another task. */
  public boolean hasThrownFailureOfCall() {
    return thrown.filter(it -> !failures.sourcesOf(it).isEmpty()).isPresent();
  }

  /** Returns the thread that runs the handler now. */
  public Optional<Thread> thread() {
    return threads.own();
  }

  private boolean isOnHandlerThread() {
    return thread().equals(Optional.of(Thread.currentThread()));
  }

  // ---- for frameworks that call the handler

  public void aroundEachStep(StepAdvice advice) {
    steps.advice = advice;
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
    return threads.includeHandler(handler);
  }

  /**
   * Returns if advice may call the handler once more in this run, and otherwise ends the attempt.
   *
   * @param failure how the previous call of the handler has ended
   */
  public void enterAgain(Throwable failure) {
    if (!gate.isClosed()) {
      end.checkGoesOn();
      gate.quietRun(() -> repeats.beforeReentry(failure, waitCalls.hasTakenSignal()));
    }
  }

  @Override
  public Object valueOf(Object work) throws Exception {
    return returned.ofHandler(work);
  }

  @Override
  public void follow(Kind<?, ?> kind) {
    KindPolicy policy = new KindPolicy(kind);
    rules = HandlerRules.typed(policy);
    if (!host.takesNotes()) {
      policy.warnOfLevel1(host);
      return;
    }
    policy.announce(history, unsent);
    try {
      host.declareRetention(kind.retention());
    } catch (InterruptedException e) {
      throw end.workerFailed("declare the retention of its kind", e);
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
    host.noteRead("");
    return values.unpack(task.payload()).toArray();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T payloadAs(Type type) {
    host.noteRead("");
    return payloads.read(type);
  }

  @Override
  public byte[] resultAs(Object result, Optional<Type> type) {
    returned.checkNoneIsLost("the handler", result);
    return payloads.writeResult(result, type).toArray();
  }

  @Override
  public void warn(String warning) {
    warnings.add(warning);
  }

  @Override
  public <T> Optional<T> keyState(TypeReference<T> type) {
    host.noteRead(EntryKind.KEY.entry());
    return keyState.read(type.getType());
  }

  @Override
  public void setKeyState(Object value) {
    keyState.write(value);
  }

  @Override
  public int attempt() {
    gate.allowOtherWay(); // a handler that knows its attempt may depend on it
    return task.attempt();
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
    String shown = RunTexts.shortenProgress(note);
    host.room().ifPresent(it -> it.recordProgress(shown));
    host.progress(shown);
  }

  @Override
  public void print(String text) {
    host.print(text);
  }

  @Override
  public boolean cancelled() {
    // A clean-up step must not take the cancel for its own, so only the code between steps sees it.
    return end.isStopped() || (isCleanup && gate.isBetweenCalls() && cancels.isReached());
  }

  // ---- steps

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    return stepCalls.run(name, work);
  }

  @Override
  public <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    return start(Step.of(name, type, work)).get();
  }

  @Override
  public void step(String name, Expression work) throws Exception {
    step(
        name,
        () -> {
          returned.ofStep(name, work.evaluate());
          return new byte[0];
        });
  }

  @Override
  public <T> Pending<T> start(Step<T> step) {
    return stepCalls.start(step);
  }

  @Override
  public void giveUp(Pending<?> pending) {
    stepCalls.giveUp(pending);
  }

  @Override
  public void carry(ThreadLocal<?> variable) {
    context.add(Objects.requireNonNull(variable));
  }

  @Override
  public void carry(UnaryOperator<Callable<byte[]>> hook) {
    context.add(Objects.requireNonNull(hook));
  }

  @Override
  public Instant now() {
    return Instant.parse(stepCalls.draw("now", () -> host.now().toString()).asText());
  }

  @Override
  public UUID uuid() {
    return UUID.fromString(stepCalls.draw("uuid", UUID::randomUUID).asText());
  }

  @Override
  public double random() {
    return stepCalls.draw("random", () -> ThreadLocalRandom.current().nextDouble()).asDouble();
  }

  // ---- waits

  @Override
  public void sleep(Duration duration) {
    waitCalls.sleep(duration);
  }

  @Override
  public Pending<Void> timer(String name, Duration duration) {
    return waitCalls.timer(name, duration);
  }

  @Override
  public byte[] signal(String name) {
    return waitCalls.signal(name);
  }

  @Override
  public Optional<byte[]> signal(String name, Duration timeout) {
    return waitCalls.signal(name, timeout);
  }

  @Override
  public <T> Optional<T> signal(Signal<T> signal, Duration timeout) throws Exception {
    return waitCalls.signal(signal, timeout);
  }

  @Override
  public Pending<byte[]> nextSignal(String name) {
    return waitCalls.nextSignal(name);
  }

  @Override
  public <Q, A> Pending<Request.Taken<Q, A>> nextRequest(Request<Q, A> request) {
    return waitCalls.nextRequest(request);
  }

  @Override
  public void reply(Pending<?> signal, byte[] value) {
    waitCalls.reply(signal, value);
  }

  @Override
  public <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    return waitCalls.all(pending);
  }

  @Override
  public <P extends Pending<?>> P first(String name, List<P> pending) {
    return waitCalls.first(name, pending);
  }

  // ---- other tasks

  @Override
  public byte[] run(Task child) {
    return childCalls.run(child);
  }

  @Override
  public Pending<byte[]> start(String name, Task child) {
    return childCalls.start(name, false, child);
  }

  @Override
  public Pending<byte[]> startDetached(String name, Task child) {
    return childCalls.start(name, true, child);
  }

  @Override
  public Pending<Vote.Result> startVote(String name, Vote vote) {
    return childCalls.startVote(name, vote);
  }

  @Override
  public Pending<byte[]> winner(String name, String other) {
    return childCalls.winner(name, other);
  }

  @Override
  public String childId(String name) {
    return childCalls.childId(name);
  }

  @Override
  public Pending<byte[]> resultOf(String other) {
    return childCalls.resultOf(other);
  }

  // ---- what others see

  @Override
  public void publish(Object state) {
    outputCalls.publish(state);
  }

  @Override
  public void tag(String name, String value) {
    outputCalls.tag(name, value);
  }

  @Override
  public void emit(byte[] chunk) {
    outputCalls.emit(chunk);
  }

  @Override
  public void emit(String text) {
    outputCalls.emitter().accept(text);
  }

  @Override
  public Consumer<String> emitter() {
    return outputCalls.emitter();
  }

  // ---- the life of a workflow

  @Override
  public boolean version(String name) {
    return gate.quietCall(() -> flow.version(EntryKind.VERSION.entry(Task.checkStep(name))));
  }

  @Override
  public void uncancellable(Action calls) throws Exception {
    // If the history has more, the calls either replay it or stop the run by themselves.
    if (end.unhandled().isPresent() && history.isReplayed()) {
      throw end.wrongVersion(end.unhandled().get().getMessage());
    }
    cancels.shield(1);
    try {
      calls.run();
    } finally {
      cancels.shield(-1);
    }
  }

  @Override
  public void stickyCancel() {
    cancels.makeSticky();
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T continueAsNew(Object payload) throws Exception {
    Bytes next = payloads.writeNext(payload);
    checks.checkSize("the new payload", next, checks.maxResult());
    return gate.call(
        () -> {
          flow.prepareContinuation();
          Continuation continuation = new Continuation(values.pack(next), waitCalls.lastTaken());
          throw end.leave(Outcome.CONTINUED, continuation.toBytes());
        });
  }
}
