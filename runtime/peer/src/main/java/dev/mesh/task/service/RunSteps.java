package dev.mesh.task.service;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/** The durable steps in one run of a handler. Thread-safe. */
final class RunSteps implements DurableSteps {
  private static final String SLEEP = "sleep:";
  private static final String RUN = "run:";
  private static final String VERSION = "version:";

  /** The pause before a call is repeated after a temporary failure. */
  private static final long PAUSE_MILLIS = 1_000;

  /** Thrown to end the current run when the handler has to wait. */
  static final class Suspended extends Error {
    private static final long serialVersionUID = 1L;

    Suspended(Wait wait) {
      super("the handler waits for " + wait.step() + " and runs again later", null, false, false);
    }
  }

  /** Stores steps in the ledger. */
  interface Store {
    /**
     * Takes a finished step. {@link RunSteps#stored} is called once the ledger has stored the step.
     */
    void add(Step step);

    /** Sends the steps that were added, because the handler is waiting until they are stored. */
    void flush();
  }

  private final AwardedTask award;
  private final Store store;
  private final Tasks tasks;
  private final long receivedAt = System.nanoTime();

  /** The steps of earlier runs and of this one. */
  private Steps steps;

  /** The names of the steps that this run has begun or replayed. */
  private final Set<String> used = new HashSet<>();

  private final Set<String> unstored = new HashSet<>();

  /** The step whose work runs now. */
  private Optional<String> running = Optional.empty();

  private int sleeps;
  private int runs;
  private Optional<Wait> suspendedFor = Optional.empty();
  private boolean cancelled;

  RunSteps(AwardedTask award, Store store, Tasks tasks) {
    this.award = award;
    this.store = store;
    this.tasks = tasks;
    this.steps = award.steps();
  }

  // ---- for the handler

  @Override
  public byte[] step(String name, Callable<byte[]> work) throws Exception {
    Optional<Step> finished = use(Task.checkStep(name));
    if (finished.isPresent()) {
      return finished.get().result().toArray();
    }
    byte[] result = runAlone(name, work);
    if (result == null) {
      throw new PermanentFailure("step '" + name + "' returned null as its result");
    }
    finish(name, Bytes.wrap(result.clone()));
    return result;
  }

  private byte[] runAlone(String name, Callable<byte[]> work) throws Exception {
    checkRoom(new Step(name, 0, Bytes.EMPTY));
    awaitStored();
    setRunning(Optional.of(name));
    try {
      return work.call();
    } finally {
      setRunning(Optional.empty());
    }
  }

  private synchronized void setRunning(Optional<String> step) {
    running = step;
  }

  @Override
  public void sleep(Duration duration) {
    String name = SLEEP + nextSleep();
    if (use(name).isPresent()) {
      return;
    }
    if (isAwaited(name)) {
      finish(name, Bytes.EMPTY); // the ledger awards no task before its sleep is over
    } else {
      suspend(Wait.forTime(name, Math.max(0, duration.toMillis())));
    }
  }

  private synchronized int nextSleep() {
    return ++sleeps;
  }

  /** Returns whether the previous run was suspended in this step. */
  private boolean isAwaited(String step) {
    return award.steps().awaits().filter(wait -> wait.step().equals(step)).isPresent();
  }

  @Override
  public byte[] signal(String name) {
    Optional<Step> arrived = use(Step.signalName(Task.checkStep(name)));
    if (arrived.isEmpty()) {
      suspend(Wait.forSignal(name));
    }
    return arrived.orElseThrow().result().toArray();
  }

  @Override
  public byte[] run(Task task) throws InterruptedException {
    int number = nextRun();
    String name = RUN + number;
    Optional<Step> finished = use(name);
    if (finished.isPresent()) {
      return finished.get().result().toArray();
    }
    awaitStored();
    TaskView view = submitOnce(name, task.id(award.id() + ":" + number));
    if (!view.status().terminal()) {
      suspend(Wait.forTask(name, view.id()));
    } else if (view.status() != TaskStatus.COMPLETED) {
      throw new TasksException(
          Code.NOT_COMPLETED,
          "task '%s' has ended as %s%s; retry that task first"
              .formatted(
                  view.id(),
                  view.status().text(),
                  view.error().map(error -> " (" + error + ")").orElse("")));
    }
    finish(name, view.result().orElseThrow());
    return view.result().orElseThrow().toArray();
  }

  private synchronized int nextRun() {
    return ++runs;
  }

  /** Submits a task unless the mesh has it. Suspends the handler after a temporary failure. */
  private TaskView submitOnce(String step, Task task) throws InterruptedException {
    boolean submitted = award.steps().awaits().flatMap(Wait::task).equals(Optional.of(task.id()));
    try {
      return Stages.await(tasks.get(task.id()));
    } catch (TasksException e) {
      if (e.code() == Code.NOT_FOUND && !submitted) {
        return submit(step, task);
      }
      throw temporary(step, e);
    }
  }

  private TaskView submit(String step, Task task) throws InterruptedException {
    try {
      return Stages.await(tasks.enqueue(task)).view();
    } catch (TasksException e) {
      throw temporary(step, e);
    }
  }

  /**
   * Suspends the handler for a while if the failed call may succeed later. Otherwise returns the
   * failure.
   */
  private TasksException temporary(String step, TasksException failure) {
    if (failure.code().isTemporary()) {
      suspend(Wait.forTime(step, PAUSE_MILLIS));
    }
    return failure;
  }

  @Override
  public synchronized boolean version(String name) {
    String mark = VERSION + Task.checkStep(name);
    boolean repeats = leftOut().isPresent();
    enter(mark);
    boolean marked = steps.find(mark).isPresent();
    if (!marked && !repeats) {
      finish(mark, Bytes.EMPTY);
    }
    return marked || !repeats;
  }

  // ---- the steps

  /** Returns the result of a finished step; empty if the step may begin. */
  private synchronized Optional<Step> use(String name) {
    enter(name);
    Optional<Step> finished = steps.find(name);
    if (finished.isEmpty() && leftOut().isPresent()) {
      throw new IllegalStateException(leftOutError().get());
    }
    return finished;
  }

  private void enter(String name) {
    if (suspendedFor.isPresent()) {
      throw new Suspended(suspendedFor.get());
    } else if (running.isPresent()) {
      throw new PermanentFailure(
          "the handler uses '%s' before step '%s' has ended; use one step after the other"
              .formatted(name, running.get()));
    } else if (!used.add(name)) {
      throw new PermanentFailure(
          "the handler uses the step '%s' twice; give each step a name of its own".formatted(name));
    }
  }

  private synchronized void finish(String name, Bytes result) {
    Step step = new Step(name, now(), result);
    checkRoom(step);
    steps = steps.with(step);
    unstored.add(name);
    store.add(step);
  }

  private synchronized void checkRoom(Step step) {
    if (!steps.hasRoomFor(step)) {
      throw new PermanentFailure(
          "step '%s' does not fit: a task can have %d steps with %d bytes; store large results elsewhere and return their names"
              .formatted(step.name(), Steps.MAX, Steps.MAX_BYTES));
    }
  }

  /** Estimates the current time on the ledger's clock. The estimate may be slightly behind. */
  private long now() {
    return award.at() + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - receivedAt);
  }

  /** Waits until the ledger has all finished steps. */
  private synchronized void awaitStored() throws InterruptedException {
    if (!unstored.isEmpty()) {
      store.flush();
    }
    while (!unstored.isEmpty() && !cancelled) {
      wait();
    }
    if (cancelled) {
      throw new CancellationException("the result of the task is no longer wanted");
    }
  }

  private synchronized void suspend(Wait wait) {
    suspendedFor = Optional.of(wait);
    throw new Suspended(wait);
  }

  // ---- for the execution

  /** Records that the ledger has stored a step. */
  synchronized void stored(String name) {
    unstored.remove(name);
    notifyAll();
  }

  /** Ends the handler's wait for the ledger. */
  synchronized void cancel() {
    cancelled = true;
    notifyAll();
  }

  /** Returns what the handler waits for, if the handler is suspended. */
  synchronized Optional<Wait> suspendedFor() {
    return suspendedFor;
  }

  /** Returns a step of an earlier run that the current run has not used yet, if there is one. */
  private Optional<String> leftOut() {
    return award.steps().finished().stream()
        .filter(step -> !step.isSignal() && !used.contains(step.name()))
        .map(Step::name)
        .findFirst();
  }

  /** Returns the error of a handler that has left out a step of an earlier run. */
  synchronized Optional<String> leftOutError() {
    return leftOut()
        .map(
            "the handler has left out '%s', which an earlier run has finished; let older tasks take their old way, see DurableSteps.version"
                ::formatted);
  }
}
