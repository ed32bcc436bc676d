package dev.mesh.task.replay;

import dev.mesh.json.EncodedBytes;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Checkpoint;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.transfer.ValueTransfers;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Values;
import java.lang.reflect.Type;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Implements the calls of a handler: gives each its entries in the history, and checks that the
 * calls come one after the other. {@link ChildCalls} has those that concern others, and {@link
 * Flow} the rules for replaying and waiting.
 */
abstract class StepCalls implements KindHandler.Run {
  /** Begins the key under which the uses of a repeated name are counted. */
  private static final String AGAIN = "again ";

  static final String OVERLAP =
      "the handler uses its steps on two threads at once, or inside a step; use one step after the"
          + " other, or let start() run them in parallel";

  private static final Backoff NO_PAUSE = new Backoff(Duration.ZERO, Duration.ZERO);
  private static final Duration LONGEST_TIMER = Duration.ofDays(365_000);

  final RunInput task;
  final RunHost host;
  final Outbox outbox;
  final RunHistory history;
  final StepRunner steps;
  final RunEnd end = new RunEnd();
  final StoredFailures failures;
  final Cancellation cancels;
  final ReadTypes types;
  final Waits waits;
  final Flow flow;
  final ValueTransfers values;
  private final Checkpoints checkpoints;

  /** Present for the handler of a typed kind. */
  volatile Optional<KindRules> rules = Optional.empty();

  /** The thread that is inside a call now. */
  final AtomicReference<Thread> caller = new AtomicReference<>();

  private final Set<String> names = new HashSet<>();
  private final Map<String, Boolean> versions = new HashMap<>();
  private final Map<String, Integer> signalsTaken = new HashMap<>();

  /** How many calls without a name each prefix has had. */
  private final Map<String, Integer> counts = new HashMap<>();

  StepCalls(RunInput task, RunHost host) {
    this.task = task;
    this.host = host;
    this.failures = new StoredFailures(end, host);
    this.outbox = new Outbox(host);
    this.history = new RunHistory(task.history(), host, outbox);
    this.values = new ValueTransfers(host, end::workerFailed);
    this.steps = new StepRunner(history, outbox, host, failures, end, values);
    this.cancels = new Cancellation(history, steps, end);
    this.types = new ReadTypes(history);
    this.checkpoints = new Checkpoints(outbox, host);
    this.waits = new Waits(this);
    this.flow = new Flow(history, steps, end, failures, cancels, waits, host);
  }

  /** Returns whether the handler has asked which attempt this is, and so may take another way. */
  abstract boolean knowsAttempt();

  /** Returns why the handler of a typed kind must not run a step on this thread now. */
  abstract Optional<String> obstacleToStep();

  // ---- one call after the other

  /** Runs a call of the handler. */
  final <T> T call(Callable<T> body) throws Exception {
    Thread thread = Thread.currentThread();
    boolean isAfterOtherThread =
        end.decision()
            .flatMap(RunEnd.Decision::thread)
            .filter(it -> !it.equals(thread))
            .isPresent();
    if (isAfterOtherThread || steps.isOnStepThread() || !caller.compareAndSet(null, thread)) {
      throw end.refuse(OVERLAP);
    }
    try {
      end.checkGoesOn();
      history.load();

      if (knowsAttempt()) {
        history.forgetOpenSteps();
      }
      return body.call();
    } catch (InterruptedException | CancellationException e) {
      end.checkGoesOn();
      if (!failures.isOfStep(e)) {
        // The ledger may or may not have the latest requests, so the run cannot go on.
        throw end.leave(
            e instanceof InterruptedException ? Outcome.FAILURE : Outcome.STEP,
            Bytes.utf8("the handler was interrupted"));
      }
      throw e;
    } finally {
      caller.set(null);
    }
  }

  /** Runs a call that gives the handler no failure of a step. */
  final <T> T quietCall(Callable<T> body) {
    try {
      return call(body);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new UndeclaredThrowableException(e);
    }
  }

  final String unique(String prefix, String name) {
    if (rules.isPresent() && names.contains(prefix + name)) {
      String uses = AGAIN + prefix + name;
      return unique(prefix, name + "." + counts.merge(uses, 2, (last, any) -> last + 1));
    } else if (!names.add(prefix + Task.checkStep(name))) {
      throw end.refuse(
          "the handler uses the step '%s' twice; give each step a name of its own"
              .formatted(prefix + name));
    }
    return prefix + name;
  }

  /**
   * Returns the name that the latest use of a name has got; empty if the handler has not used it.
   */
  final Optional<String> latestUse(String prefix, String name) {
    Integer uses = counts.get(AGAIN + prefix + name);
    return Optional.of(uses == null ? name : name + "." + uses)
        .filter(it -> names.contains(prefix + it));
  }

  final String next(String prefix) {
    return prefix + counts.merge(prefix, 1, Integer::sum);
  }

  final void checkSize(String what, Bytes value, int maxBytes) {
    if (value.length() > maxBytes) {
      throw end.refuse(
          "%s has %d bytes, more than %d; store it elsewhere and pass its name%s"
              .formatted(
                  what,
                  value.length(),
                  maxBytes,
                  maxBytes == values.maxBytes() ? values.hint(value.length()) : ""));
    }
  }

  final int maxResult() {
    return Math.min(task.maxResult(), values.maxBytes());
  }

  /** Waits for an outcome, and returns its whole value. */
  final byte[] valueOf(Awaitable awaitable) throws Exception {
    return values.unpack(flow.get(awaitable)).toArray();
  }

  // ---- steps

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    if (rules.isPresent()) {
      return start(Step.of(name, byte[].class, work)).get();
    }
    return call(() -> valueOf(add(name, any -> work, 0, NO_PAUSE)));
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
          StepWork.valueOf(work.evaluate());
          return new byte[0];
        });
  }

  @Override
  public <T> Pending<T> start(Step<T> given) {
    Step<T> step = rules.map(it -> it.withRetries(given)).orElse(given);
    Function<Checkpoint, Callable<byte[]>> work =
        checkpoint -> () -> bytesOf(StepWork.valueOf(step.run(checkpoint)), step.type());
    Backoff backoff = new Backoff(step.firstPause(), step.longestPause());
    StepWork added = quietCall(() -> add(step.name(), work, step.retries(), backoff));
    added.timeout = step.timeout();
    return Handle.typed(this, added, step.type());
  }

  private byte[] bytesOf(Object result, Type type) {
    try {
      return rules.isPresent() && type == byte[].class
          ? Values.write(result, type)
          : MeshJson.write(result);
    } catch (IllegalArgumentException e) {
      throw new StepRunner.UnusableResult("the mesh " + e.getMessage());
    }
  }

  private StepWork add(
      String name, Function<Checkpoint, Callable<byte[]>> body, int retries, Backoff backoff) {
    cancels.checkMayStart();
    Optional<String> obstacle = rules.flatMap(any -> obstacleToStep());
    if (obstacle.isPresent()) {
      throw end.refuse("the step '%s' is %s".formatted(name, obstacle.get()));
    }
    String entry = unique("", name);
    StepWork step =
        new StepWork(entry, body.apply(checkpoints.of(entry, history)), retries, backoff);
    step.isShielded = cancels.isShielded();
    steps.add(step);
    return step;
  }

  // ---- timers and signals

  @Override
  public void sleep(Duration duration) {
    quietCall(
        () -> {
          String timer = next(StepNames.SLEEP);
          boolean isLate = history.isLateTimer(timer, flow.hasUnmarkedSignal());
          flow.get(startTimer(timer, duration));
          flow.checkPlace(timer, isLate);
          return timer;
        });
  }

  @Override
  public Pending<Void> timer(String name, Duration duration) {
    return new Handle<>(
        this, quietCall(() -> startTimer(unique(StepNames.TIMER, name), duration)), over -> null);
  }

  private Awaitable startTimer(String entry, Duration duration) throws InterruptedException {
    if (isNew(entry)) {
      Duration bounded = duration.compareTo(LONGEST_TIMER) < 0 ? duration : LONGEST_TIMER;
      history.startTimer(entry, bounded.isNegative() ? 0 : bounded.toMillis(), "");
    }
    return new Awaitable.Event(entry);
  }

  /** Returns whether no earlier run has started a timer or a child, so that this run must. */
  final boolean isNew(String entry) throws InterruptedException {
    String start = StepNames.START + entry;
    cancels.checkMayStart();
    cancels.replay(start);
    history.replay(entry);
    history.replayCall(start);
    // A history of data format 4 has the outcome without the start.
    boolean isNew = !history.has(start) && !history.has(entry);
    if (isNew && entry.startsWith(StepNames.RUN) && history.hasOldUnreplayed()) {
      throw new UnstoredFailure(entry, history);
    } else if (isNew) {
      flow.beginNew(start);
    }
    return isNew;
  }

  @Override
  public byte[] signal(String name) {
    return quietCall(() -> valueOf(awaitableSignal(name)));
  }

  @Override
  public Optional<byte[]> signal(String name, Duration timeout) {
    return signalWithin(name, awaitableSignal(name), timeout)
        .map(it -> values.unpack(it).toArray());
  }

  @Override
  public <T> Optional<T> signal(Signal<T> signal, Duration timeout) throws Exception {
    if (signal.type().getType() == Void.class) {
      throw end.refuse(
          "the signal '%s' has no value that could tell it from a time-out; call signal(\"%1$s\", timeout)"
              .formatted(signal));
    }
    Awaitable next = awaitableSignal(signal.name());
    Pending<T> value = Handle.typed(this, next, signal.type().getType());
    if (signalWithin(signal.name(), next, timeout).isEmpty()) {
      return Optional.empty();
    }
    T sent = value.get();
    if (sent == null) {
      throw end.refuse(
          "the signal '%s' is null, which would pass for a time-out; send a value"
              .formatted(signal));
    }
    return Optional.of(sent);
  }

  private Optional<Bytes> signalWithin(String name, Awaitable signal, Duration timeout) {
    return quietCall(
        () -> {
          String timer = next(StepNames.TIMER + name + ":");
          boolean isLate = history.isLateTimer(timer, flow.hasUnmarkedSignal());
          List<Awaitable> both = List.of(signal, startTimer(timer, timeout));
          String first = next(StepNames.FIRST + name + ":");
          if (isLate && history.has(timer) && !history.has(first)) {
            // The decision would cross the border, and a wrong version must store nothing.
            history.replayWait(both);
            flow.checkPlace(timer, true);
          }
          if (flow.first(first, both) == 0) {
            return Optional.of(flow.get(signal));
          }
          flow.checkPlace(timer, isLate);
          return Optional.empty();
        });
  }

  @Override
  public Pending<byte[]> nextSignal(String name) {
    return new Handle<>(this, awaitableSignal(name), Bytes::toArray);
  }

  final Awaitable awaitableSignal(String name) {
    return new Awaitable.Signal(Task.checkStep(name), signalsTaken);
  }

  // ---- several outcomes

  @Override
  public <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    List<Awaitable> awaitables = awaitablesOf(pending);
    List<Bytes> stored = call(() -> flow.getAll(next("all:"), awaitables));
    List<T> results = new ArrayList<>();
    for (int i = 0; i < stored.size(); i++) {
      results.add(((Handle<? extends T>) pending.get(i)).valueOf(stored.get(i)));
    }
    return results;
  }

  @Override
  public <P extends Pending<?>> P first(String name, List<P> pending) {
    if (pending.isEmpty() || pending.size() > Wait.MAX_ENTRIES) {
      throw end.refuse(
          "'%s' waits for the first of %d; give it 1 to %d"
              .formatted(name, pending.size(), Wait.MAX_ENTRIES));
    }
    return pending.get(
        quietCall(() -> flow.first(unique(StepNames.FIRST, name), awaitablesOf(pending))));
  }

  @Override
  public void giveUp(Pending<?> pending) {
    Awaitable awaitable = awaitablesOf(List.of(pending)).get(0);
    if (!(awaitable instanceof StepWork step)) {
      throw end.refuse(
          "the handler gives up '%s', which is no step; give up only what start(Step) has returned"
              .formatted(awaitable.entry()));
    }
    quietCall(
        () -> {
          steps.giveUp(step);
          return step;
        });
  }

  final List<Awaitable> awaitablesOf(List<? extends Pending<?>> pending) {
    List<Awaitable> awaitables = new ArrayList<>();
    for (Pending<?> it : pending) {
      if (!(it instanceof Handle<?> handle) || !equals(handle.run())) {
        throw end.refuse(
            "the handler waits for a Pending that this run has not made; start it again in each"
                + " run");
      }
      awaitables.add(handle.awaitable());
    }
    return awaitables;
  }

  // ---- the life of a workflow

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
  public void publish(Object state) {
    EncodedBytes.warnOnce(state, "publish(state)", "publish the object or the text itself");
    Bytes json = Bytes.wrap(MeshJson.write(state));
    checkSize("the published state", json, Steps.MAX_STATE_BYTES);
    quietCall(
        () -> {
          history.publish(json);
          return json;
        });
  }

  @Override
  @SuppressWarnings("TypeParameterUnusedInFormals")
  public <T> T continueAsNew(Object payload) throws Exception {
    Bytes next =
        Bytes.wrap(payload instanceof byte[] bytes ? bytes.clone() : MeshJson.write(payload));
    checkSize("the new payload", next, maxResult());
    return call(
        () -> {
          flow.prepareContinuation();
          List<String> taken =
              signalsTaken.entrySet().stream()
                  .map(it -> StepNames.signal(it.getKey(), it.getValue()))
                  .toList();
          throw end.leave(Outcome.CONTINUED, new Continuation(values.pack(next), taken).toBytes());
        });
  }

  @Override
  public boolean version(String name) {
    return quietCall(
        () -> {
          if (!versions.containsKey(name)) {
            versions.put(name, flow.version(StepNames.VERSION + Task.checkStep(name)));
          }
          return versions.get(name);
        });
  }
}
