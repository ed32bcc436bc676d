package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.ReusedIds;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Interceptor;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.ledger.LedgerRefusals;
import dev.mesh.task.ledger.Notification;
import dev.mesh.task.ledger.SignalMessages;
import dev.mesh.task.ledger.TaskContents;
import dev.mesh.task.ledger.TaskViews;
import dev.mesh.task.ledger.WinnerKind;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs handlers on the real ledger core, in the test's thread and with a clock that skips.
 *
 * <pre>{@code
 * Kind<String, String> trial = Kind.workflow("trial", String.class, String.class);
 * WorkflowKit.bothWays(kit -> {
 *   kit.workflows().handle(trial, (name, steps) -> {
 *     steps.sleep(Duration.ofDays(30));
 *     return "over for " + name;
 *   });
 *   assertEquals("over for Ada", kit.workflows().start(trial.task("Ada")).result());
 * });
 * }</pre>
 *
 * <p>Handlers run only inside {@link #run}, {@link #result}, {@link #runFor} and {@link
 * #runUntilIdle}. These throw an {@link AssertionError} if tasks go on without end. The other
 * methods do what those of {@link Tasks} do, and throw the same {@link TasksException}s.
 *
 * <p>A step takes no time, unless it calls {@link #runFor}. It may also cancel or signal tasks.
 * Parallel steps run one after the other, in the order of their starts.
 *
 * <p>Each run of an exact kind gets a dry replay, see {@link #checks} and {@link #bothWays}.
 *
 * <p>Not thread-safe. A kit has no threads or files, and needs no closing.
 */
public final class WorkflowKit implements HandlerRegistry, Interceptor.Registry {
  /** The kit keeps each ended task for longer than any test looks. */
  private static final Duration RETENTION = Duration.ofDays(365_000);

  /** The work after which one call gives up: 200,000 short runs, or fewer with long histories. */
  private static final long MAX_EFFORT = 20_000_000;

  private static final int MAX_LISTED = 10;

  private final KitLedger ledger;
  final KitWorker worker;
  private final long maxEffort;

  WorkflowKit(KitLedger ledger, boolean replaysEveryStep, long maxEffort) {
    this.ledger = ledger;
    this.worker = new KitWorker(ledger, new KitDoor(this, ledger), replaysEveryStep);
    this.maxEffort = maxEffort;
    worker.handle(
        BuiltInKinds.WINNER,
        WinnerKind.handler(
            id -> CompletableFuture.supplyAsync(() -> view(id), Runnable::run),
            new KitDoor(this, ledger)::history));
  }

  /** Returns a kit without tasks, whose clock starts at the present time. */
  public static WorkflowKit create() {
    return checkingExactKinds(false);
  }

  /**
   * Returns a kit that runs a handler again from its top after every step, as a crash would. No
   * step runs twice for that. The kit throws an {@link AssertionError} if the handler then goes on
   * to another step, wait or result than before.
   */
  public static WorkflowKit replayingEveryStep() {
    return checkingExactKinds(true);
  }

  private static WorkflowKit checkingExactKinds(boolean replaysEveryStep) {
    WorkflowKit kit = new WorkflowKit(newLedger(), replaysEveryStep, MAX_EFFORT);
    kit.worker.checks.isOn = Optional.empty();
    return kit;
  }

  /**
   * A test for {@link #bothWays}. It should make its own mocks, so that each pass has fresh ones.
   */
  @FunctionalInterface
  public interface Scenario {
    void run(WorkflowKit kit) throws Exception;
  }

  /**
   * Calls a test twice, and {@linkplain #checks checks} all kinds. The first kit keeps each run of
   * a typed kind through its waits, on a thread of its own. The second kit replays every step.
   */
  public static void bothWays(Scenario test) throws Exception {
    WorkflowKit straight = create().checks(true);
    RunCache kept = new RunCache(0, Integer.MAX_VALUE, Integer.MAX_VALUE);
    straight.worker.checks.keptRuns = Optional.of(kept);
    try {
      test.run(straight);
    } finally {
      kept.close();
    }
    try {
      test.run(replayingEveryStep().checks(true));
    } catch (AssertionError e) {
      throw new AssertionError(
          "the test passes straight, but fails with a replay after each step, so a handler may break rule 1 or rule 2 of runtime/docs/start/rules.md: "
              + e.getMessage(),
          e);
    }
  }

  /**
   * Turns the dry replay on or off for all kinds; by default, only exact kinds get it. The kit
   * calls the handler again after each run, without the work of any step. It throws an {@link
   * AssertionError} if calls, inputs or the result differ.
   */
  public WorkflowKit checks(boolean isOn) {
    worker.checks.isOn = Optional.of(isOn);
    return this;
  }

  /** Lets the inputs of the steps or children with this name differ in a replay. */
  public WorkflowKit exempt(String call) {
    return exempt(call, "");
  }

  /** Lets one input differ, whose path a finding has shown, like {@code capture 2}. */
  public WorkflowKit exempt(String call, String path) {
    worker.checks.exemptions.add(
        new KitChecks.Exemption(Task.checkStep(call), Objects.requireNonNull(path)));
    return this;
  }

  /**
   * Replays the checked tasks dryly in a new JVM, and returns their number.
   *
   * @param setUp registers the handlers there; its constructor has no parameters
   */
  public int replayInNewProcess(Class<? extends Consumer<WorkflowKit>> setUp) {
    return NewProcess.replay(setUp, List.copyOf(worker.checks.recordings.values()));
  }

  static KitLedger newLedger() {
    return new KitLedger(System.currentTimeMillis(), RETENTION.toMillis());
  }

  /** Registers a handler. A later one for the same kind replaces it, as a deploy does. */
  @Override
  public void handle(String kind, TaskHandler handler) {
    worker.handle(Task.checkKind(kind), handler);
  }

  /** Adds an interceptor inside the earlier ones, for this kit's starts, runs and replays. */
  @Override
  public void intercept(Interceptor interceptor) {
    worker.interceptors.add(interceptor);
  }

  Interceptors interceptors() {
    return worker.interceptors;
  }

  /**
   * Returns the typed calls on this kit. A wait for a result, a reply or a chunk runs the tasks and
   * skips time, and reading the state runs what is due now.
   */
  public Workflows workflows() {
    return new KitDoor(this, ledger).workflows();
  }

  /**
   * Replays the tasks in a file of {@code mesh export} with this kit's handlers. No step runs, and
   * the kit's own tasks stay as they are. The result names the tasks that it could not check.
   *
   * @throws AssertionError if tasks would stop; the message names each with its reason
   * @throws IllegalArgumentException if the file is no whole export
   */
  public ReplayResult replay(Path export) {
    try {
      return new ExportReplay(export, worker, ledger.compat()).run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- calls

  /** Submits a task without running it, and returns its id. */
  public String submit(Task task) {
    return worker.interceptors.start(task, this::submitIntercepted);
  }

  String submitIntercepted(Task task) {
    TaskContent content = contentOf(task);
    Optional<String> again = task.metadata().forOneCall().startAgain();
    if (again.isPresent() && isEnding(task)) {
      runUntil(Long.MAX_VALUE, () -> !isEnding(task));
    }
    call(number -> new Call.Submit(number, task.id(), content, false, again));
    task.relations().notifyUrl().ifPresent(url -> submitIntercepted(Notification.after(task, url)));
    return task.id();
  }

  /** Returns whether a peer would let a task wait for its id. */
  private boolean isEnding(Task next) {
    return !isOpen(next.id())
        && ledger
            .state()
            .reusedIds()
            .obstacle(next.id(), next.kind())
            .filter(ReusedIds.Obstacle::isTemporary)
            .isPresent();
  }

  TaskContent contentOf(Task task) {
    worker.admit(task).ifPresent(WorkflowKit::refuse);
    return TaskContents.of(task.payload(ledger.pack(task.id(), task.kind(), task.payload())));
  }

  /**
   * Returns the present state of a task. The kit keeps ended tasks, unless their kind names a
   * retention.
   */
  public TaskView view(String id) {
    return find(number -> new Call.Get(number, Task.checkId(id), 0));
  }

  /** Sends a signal, see {@link Tasks#signal}. */
  public TaskView signal(String id, String name, byte[] value) {
    return whole(send(OutgoingSignal.copyOf(id, name, value)).view());
  }

  /** Queues a signal, see {@link Tasks#queueSignal}. */
  public TaskView queueSignal(String id, String name, String signalId, byte[] value) {
    return whole(send(OutgoingSignal.copyOf(id, name, value).id(Task.checkStep(signalId))).view());
  }

  Tasks.Signalled send(OutgoingSignal signal) {
    return SignalMessages.readTimely(call(signalOf(signal, Optional.empty())), signal);
  }

  LongFunction<Call> signalOf(OutgoingSignal given, Optional<TaskContent> start) {
    OutgoingSignal signal = SignalMessages.checked(given);
    SignalMessages.refusal(signal, ledger.level())
        .ifPresent(why -> {
          throw why;
        });
    KitWorker.tooLarge("the signal '%s'".formatted(signal.name()), signal.value().length())
        .ifPresent(WorkflowKit::refuse);
    Bytes stored = ledger.pack(signal.taskId(), KitWorker.SESSION, signal.value());
    return number ->
        SignalMessages.call(number, signal.value(stored), start, false, ledger.level());
  }

  /**
   * Runs what is due now, and casts a vote. A changed or a late vote is a {@code CONFLICT}.
   *
   * @param id {@code PARENT:NAME}, with the name that the handler has given its vote
   */
  public void vote(String id, String voter, boolean approves) {
    runFor(Duration.ZERO);
    Answer found = call(number -> new Call.Get(number, Task.checkId(id), 0, true));
    KitVotes.cast(this, ((Answer.Found) found).task().record(), voter, approves);
  }

  /**
   * Cancels an open task or a failed workflow. Its handler cleans up when the kit runs, as task
   * {@code ID:cleanup}.
   */
  public TaskView cancel(String id) {
    return find(number -> new Call.Cancel(number, Task.checkId(id)));
  }

  /** Cancels a task unless it has ended, see {@link Tasks#cancelIfOpen}. */
  public TaskView cancelIfOpen(String id) {
    return find(number -> new Call.CancelIfOpen(number, Task.checkId(id)));
  }

  /** Lets a failed task go on after its stored steps, see {@link Tasks#retry}. */
  public TaskView retry(String id) {
    return find(number -> new Call.Retry(number, Task.checkId(id)));
  }

  /** Lets a blocked key go on without its failed head, see {@link Tasks#skip}. */
  public TaskView skip(String id) {
    return find(number -> new KeyCall.Skip(number, Task.checkId(id)));
  }

  /** Returns the state, the head and the queue of a key. */
  public KeyStatus key(String name) {
    return TaskViews.key(call(number -> new KeyCall.GetKey(number, Task.checkKey(name))));
  }

  private TaskView find(LongFunction<Call> call) {
    return whole(TaskViews.of(((Answer.Found) call(call)).task(), true));
  }

  private TaskView whole(TaskView it) {
    TaskView.Output output =
        new TaskView.Output(it.result().map(ledger::unpack), it.error(), it.output().steps());
    return new TaskView(
        it.id(),
        it.kind(),
        it.status(),
        it.latest(),
        output,
        it.why(),
        it.history(),
        it.stale(),
        it.whyCode());
  }

  Answer call(LongFunction<Call> call) {
    worker.sendLingering();
    Answer answer = ledger.call(call);
    worker.stopIfRevoked();
    return LedgerRefusals.accepted(answer);
  }

  private static void refuse(TasksException why) {
    throw why;
  }

  // ---- running

  /** Returns the time by the kit's clock. {@code kit::now} is an {@code InstantSource}. */
  public Instant now() {
    return Instant.ofEpochMilli(ledger.nowMillis()).plus(worker.checks.shift);
  }

  /** Submits a task, and returns its {@link #result}. */
  public TaskResult run(Task task) {
    return result(submit(task));
  }

  /**
   * Runs all tasks and skips time until this task has ended, and returns its result.
   *
   * @throws TasksException if the task has ended without a result
   * @throws AssertionError if the task can never go on; the message says what it waits for
   */
  public TaskResult result(String id) {
    TaskView task = viewAtEnd(id);
    try {
      return TaskViews.result(task);
    } catch (TasksException e) {
      throw worker.lastFailure(id).map(it -> withException(e, it)).orElse(e);
    }
  }

  /** Puts the handler's own exception in the place of its stored stack. */
  private static TasksException withException(TasksException end, Throwable thrown) {
    TasksException copy = new TasksException(end.code(), end.getMessage());
    copy.addSuppressed(thrown);
    return copy;
  }

  /** Runs the tasks until one has ended, for at most {@code wait}. */
  TaskView viewAfter(String id, Duration wait) {
    poll(wait, () -> isOpen(id), open -> !open);
    return view(id);
  }

  /** Runs the tasks until a read is good, for at most {@code wait}, and returns the last read. */
  <T> T poll(Duration wait, Supplier<T> read, Predicate<T> isGood) {
    long end = ledger.nowMillis() + Collections.min(List.of(wait, RETENTION)).toMillis();
    runUntil(end, () -> isGood.test(read.get()));
    if (!isGood.test(read.get())) {
      ledger.skipTo(end);
    }
    return read.get();
  }

  /** Runs the tasks until a read about one of them is good. */
  <T> T await(String id, Supplier<T> read, Predicate<T> isGood) {
    runUntil(Long.MAX_VALUE, () -> isGood.test(read.get()));
    return Optional.of(read.get()).filter(isGood).orElseThrow(() -> stuck(view(id)));
  }

  private AssertionError stuck(TaskView task) {
    return new AssertionError(
        "task '%s' can never go on: %s%s".formatted(task.id(), why(task), openTasksBut(task.id())));
  }

  TaskView viewAtEnd(String id) {
    runUntil(Long.MAX_VALUE, () -> !isOpen(id));
    // Only a call that waits gets an end for a clean-up that was not needed.
    long wait =
        isOpen(id)
                || Cleanups.stoppedBefore(id).filter(ledger.state().holds()::isStopping).isPresent()
            ? 0
            : 1;
    TaskView task = find(number -> new Call.Get(number, Task.checkId(id), wait));
    if (!task.status().terminal()) {
      throw stuck(task);
    }
    return task;
  }

  /**
   * Moves the clock by {@code duration}, and runs each task when it is due. With zero, it runs only
   * what is due now.
   */
  public void runFor(Duration duration) {
    if (duration.isNegative() || duration.compareTo(RETENTION) > 0) {
      throw new IllegalArgumentException(
          "the kit cannot run for %s; choose 0 to 1,000 years".formatted(duration));
    }
    long end = ledger.nowMillis() + duration.toMillis();
    runUntil(end, () -> false);
    ledger.skipTo(end);
    worker.stopIfRevoked();
  }

  /** Runs all tasks and skips time, until each task has ended or needs a call such as a signal. */
  public void runUntilIdle() {
    runUntil(Long.MAX_VALUE, () -> false);
    worker.stopIfRevoked();
  }

  void runUntil(long endMillis, BooleanSupplier isDone) {
    worker.sendLingering();
    long limit = worker.effort() + maxEffort;
    while (!isDone.getAsBoolean()) {
      if (worker.effort() > limit) {
        throw new AssertionError(
            "the tasks still go on at %s; test a workflow without end with a shorter runFor%s"
                .formatted(now(), openTasksBut("")));
      } else if (!worker.runNext()) {
        OptionalLong next = ledger.nextEventMillis();
        if (next.isEmpty() || next.getAsLong() > endMillis) {
          return;
        }
        ledger.skipTo(next.getAsLong());
      }
    }
  }

  private boolean isOpen(String id) {
    return ledger.state().findBrief(id).filter(it -> it.record().isOpen()).isPresent();
  }

  private String why(TaskView task) {
    return worker.handles(task.kind())
        ? task.why().orElse("its handler is running")
        : "kind '%s' has no handler; register one with handle".formatted(task.kind());
  }

  /** Lists the other open tasks, one in each line. The cause of a wait is often among them. */
  private String openTasksBut(String id) {
    List<String> open = new ArrayList<>();
    ledger.state().forEachTask(it -> open.add(it.id()));
    open.removeIf(it -> it.equals(id) || !isOpen(it));
    StringBuilder lines = new StringBuilder();
    open.stream()
        .limit(MAX_LISTED)
        .forEach(it -> lines.append("\n  task '%s': %s".formatted(it, why(view(it)))));
    if (open.size() > MAX_LISTED) {
      lines.append("\n  and %d more".formatted(open.size() - MAX_LISTED));
    }
    return lines.toString();
  }
}
