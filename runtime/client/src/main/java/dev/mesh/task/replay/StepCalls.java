package dev.mesh.task.replay;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.json.UnknownFields;
import dev.mesh.protocols.Backoff;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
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
 * calls come one after the other. {@link Flow} has the rules for replaying and waiting.
 */
abstract class StepCalls implements DurableSteps {
  static final String OVERLAP =
      "the handler uses its steps on two threads at once, or inside a step; use one step after the"
          + " other, or let start() run them in parallel";

  private static final Backoff NO_PAUSE = new Backoff(Duration.ZERO, Duration.ZERO);
  private static final Duration LONGEST_TIMER = Duration.ofDays(365_000);

  final RunInput task;
  final RunHistory history;
  final StepRunner steps;
  final RunEnd end = new RunEnd();
  final StoredFailures failures = new StoredFailures(end);
  final Flow flow;

  /** The thread that is inside a call now. */
  final AtomicReference<Thread> caller = new AtomicReference<>();

  private final Set<String> names = new HashSet<>();
  private final Map<String, Integer> signalsTaken = new HashMap<>();

  /** How many calls without a name each prefix has had. */
  private final Map<String, Integer> counts = new HashMap<>();

  StepCalls(RunInput task, RunHost host) {
    this.task = task;
    this.history = new RunHistory(task.history(), host);
    this.steps = new StepRunner(history, host, failures, end);
    this.flow = new Flow(task, host, history, steps, end, failures);
  }

  // ---- one call after the other

  /** Runs a call of the handler. */
  final <T> T call(Callable<T> body) throws Exception {
    Thread thread = Thread.currentThread();
    boolean isAfterOtherThread =
        end.decision().filter(it -> !it.thread().equals(thread)).isPresent();
    if (isAfterOtherThread || steps.isOnStepThread() || !caller.compareAndSet(null, thread)) {
      throw end.refuse(OVERLAP);
    }
    try {
      end.checkGoesOn();
      history.load();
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
  private <T> T quietCall(Callable<T> body) {
    try {
      return call(body);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new UndeclaredThrowableException(e);
    }
  }

  private String unique(String prefix, String name) {
    if (!names.add(prefix + Task.checkStep(name))) {
      throw end.refuse(
          "the handler uses the step '%s' twice; give each step a name of its own"
              .formatted(prefix + name));
    }
    return prefix + name;
  }

  private String next(String prefix) {
    return prefix + counts.merge(prefix, 1, Integer::sum);
  }

  // ---- steps

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    return call(() -> flow.get(add(name, work, 0, NO_PAUSE)).toArray());
  }

  @Override
  public <T> T step(String name, Class<T> type, Callable<T> work) throws Exception {
    return start(Step.of(name, type, work)).get();
  }

  @Override
  public <T> Pending<T> start(Step<T> step) {
    Callable<byte[]> work = () -> jsonOf(step.work().call());
    Backoff backoff = new Backoff(step.firstPause(), step.longestPause());
    StepWork added = quietCall(() -> add(step.name(), work, step.retries(), backoff));
    return typed(added, step.type());
  }

  private static byte[] jsonOf(Object result) {
    try {
      return MeshJson.write(result);
    } catch (IllegalArgumentException e) {
      throw new StepRunner.UnusableResult("the mesh " + e.getMessage());
    }
  }

  private StepWork add(String name, Callable<byte[]> body, int retries, Backoff backoff) {
    StepWork step = new StepWork(unique("", name), body, retries, backoff);
    step.isShielded = flow.isShielded();
    steps.add(step);
    return step;
  }

  // ---- timers and signals

  @Override
  public void sleep(Duration duration) {
    quietCall(() -> flow.get(startTimer(next(StepNames.SLEEP), duration)));
  }

  @Override
  public Pending<Void> timer(String name, Duration duration) {
    return new Handle<>(
        quietCall(() -> startTimer(unique(StepNames.TIMER, name), duration)), over -> null);
  }

  private Awaitable startTimer(String entry, Duration duration) throws InterruptedException {
    if (isNew(entry)) {
      Duration bounded = duration.compareTo(LONGEST_TIMER) < 0 ? duration : LONGEST_TIMER;
      history.startTimer(entry, bounded.isNegative() ? 0 : bounded.toMillis(), "");
    }
    return new Awaitable.Event(entry);
  }

  /** Returns whether no earlier run has started a timer or a child, so that this run must. */
  private boolean isNew(String entry) throws InterruptedException {
    String start = StepNames.START + entry;
    flow.replayCancel(start);
    history.replay(entry);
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
    return quietCall(() -> flow.get(awaitableSignal(name)).toArray());
  }

  @Override
  public Optional<byte[]> signal(String name, Duration timeout) {
    return quietCall(
        () -> {
          Awaitable signal = awaitableSignal(name);
          Awaitable timer = startTimer(next(StepNames.TIMER + name + ":"), timeout);
          return flow.first(next(StepNames.FIRST + name + ":"), List.of(signal, timer)) == 0
              ? Optional.of(flow.get(signal).toArray())
              : Optional.empty();
        });
  }

  @Override
  public Pending<byte[]> nextSignal(String name) {
    return new Handle<>(awaitableSignal(name), Bytes::toArray);
  }

  private Awaitable awaitableSignal(String name) {
    return new Awaitable.Signal(Task.checkStep(name), signalsTaken);
  }

  // ---- other tasks

  @Override
  public byte[] run(Task child) {
    return quietCall(
        () ->
            flow.get(startChild(next(StepNames.RUN), ChildChecks.ofContent(child), false, child))
                .toArray());
  }

  @Override
  public Pending<byte[]> start(String name, Task child) {
    return startNamed(name, false, child);
  }

  @Override
  public Pending<byte[]> startDetached(String name, Task child) {
    return startNamed(name, true, child);
  }

  private Pending<byte[]> startNamed(String name, boolean isDetached, Task child) {
    return new Handle<>(
        quietCall(() -> startChild(unique(StepNames.CHILD, name), child.kind(), isDetached, child)),
        Bytes::toArray);
  }

  private Awaitable startChild(String entry, String check, boolean isDetached, Task child)
      throws InterruptedException {
    StepRequest.Child request =
        new StepRequest.Child(entry, check, isDetached || flow.isShielded(), child);
    checkSize("the payload of child '%s'".formatted(entry), child.payload(), Steps.MAX_VALUE_BYTES);
    Optional<Started.Child> stored =
        history.find(StepNames.START + entry).map(it -> Started.Child.of(it.value()));
    if (isNew(entry)) {
      history.startChild(request);
    } else if (stored.isPresent() && !ChildChecks.matches(request, stored.get())) {
      throw end.wrongVersion(
          "the handler asks for a task of kind '%s' as '%s', but an earlier run has started task '%s' there, with %s; let older tasks take their old way (see version), and retry this task"
              .formatted(
                  child.kind(),
                  entry,
                  stored.get().id(),
                  ChildChecks.difference(request, stored.get())));
    }
    return new Awaitable.Event(entry);
  }

  private void checkSize(String what, Bytes value, int maxBytes) {
    if (value.length() > maxBytes) {
      throw end.refuse(
          "%s has %d bytes, more than %d; store it elsewhere and pass its name"
              .formatted(what, value.length(), maxBytes));
    }
  }

  @Override
  public Pending<byte[]> resultOf(String id) {
    String entry = StepNames.AFTER + id;
    return quietCall(
        () -> {
          if (!history.has(entry) && !history.has(StepNames.ENDED + entry)) {
            throw end.refuse(
                "the handler asks for the result of task '%s', which its task has not waited for; name it in 'after'"
                    .formatted(id));
          }
          history.replay(entry);
          return new Handle<>(new Awaitable.Event(entry), Bytes::toArray);
        });
  }

  // ---- several outcomes

  @Override
  public <T> List<T> all(List<? extends Pending<? extends T>> pending) throws Exception {
    List<Awaitable> awaitables = awaitablesOf(pending);
    List<Bytes> values = call(() -> flow.getAll(next("all:"), awaitables));
    List<T> results = new ArrayList<>();
    for (int i = 0; i < values.size(); i++) {
      results.add(((Handle<? extends T>) pending.get(i)).read.apply(values.get(i)));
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

  private List<Awaitable> awaitablesOf(List<? extends Pending<?>> pending) {
    List<Awaitable> awaitables = new ArrayList<>();
    for (Pending<?> it : pending) {
      if (!(it instanceof Handle<?> handle) || !handle.isOf(this)) {
        throw end.refuse(
            "the handler waits for a Pending that this run has not made; start it again in each"
                + " run");
      }
      awaitables.add(handle.awaitable);
    }
    return awaitables;
  }

  // ---- the life of a workflow

  @Override
  public void uncancellable(Action calls) throws Exception {
    flow.shield(1);
    try {
      calls.run();
    } finally {
      flow.shield(-1);
    }
  }

  @Override
  public void publish(Object state) {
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
    checkSize("the new payload", next, task.maxResult());
    return call(
        () -> {
          flow.prepareContinuation();
          List<String> taken =
              signalsTaken.entrySet().stream()
                  .map(it -> StepNames.signal(it.getKey(), it.getValue()))
                  .toList();
          throw end.leave(Outcome.CONTINUED, new Continuation(next, taken).toBytes());
        });
  }

  @Override
  public boolean version(String name) {
    return quietCall(() -> flow.version(unique(StepNames.VERSION, name)));
  }

  // ---- outcomes

  private <T> Pending<T> typed(Awaitable awaitable, Type type) {
    return new Handle<>(
        awaitable,
        json -> {
          try {
            T value = MeshJson.read(json.toArray(), type);
            if (awaitable instanceof StepWork) {
              UnknownFields.checkNoneIsRenamed(json.toArray(), value);
            }
            return value;
          } catch (IllegalArgumentException e) {
            String why =
                "the handler cannot use '%s': %s".formatted(awaitable.entry(), e.getMessage());
            if (awaitable instanceof Awaitable.Signal) {
              throw new WrongVersion(why); // its sender may be wrong, so a handler may skip it
            }
            throw end.wrongVersion(why);
          }
        });
  }

  private final class Handle<T> implements Pending<T> {
    private final Awaitable awaitable;
    private final Function<Bytes, T> read;

    Handle(Awaitable awaitable, Function<Bytes, T> read) {
      this.awaitable = awaitable;
      this.read = read;
    }

    boolean isOf(StepCalls run) {
      return StepCalls.this.equals(run);
    }

    @Override
    public T get() throws Exception {
      return read.apply(call(() -> flow.get(awaitable)));
    }

    @Override
    public <U> Pending<U> as(Class<U> type) {
      return typed(awaitable, type);
    }

    @Override
    public <U> Pending<U> as(TypeReference<U> type) {
      return typed(awaitable, type.getType());
    }
  }
}
