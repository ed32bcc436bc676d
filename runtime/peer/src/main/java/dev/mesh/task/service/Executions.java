package dev.mesh.task.service;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.RunningHandler;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.cache.ParkedRun;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.steps.Vote;
import dev.mesh.task.transfer.KindWindows;
import io.opentelemetry.api.OpenTelemetry;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Runs the handlers of this peer's worker. Thread-safe. */
public final class Executions implements AutoCloseable {

  /** Receives the results and progress of runs, on any thread. */
  public interface Listener {
    /** Called when a handler starts. */
    void started(AwardId run);

    /** Called when a handler waits until the ledger has stored its commands. */
    void stepped(AwardId run, List<StepCommand> commands);

    /** Called when a run has ended; see {@link dev.mesh.protocols.tasks.worker.Worker#ended}. */
    void ended(Result result, long nanos);

    /** Called when the last thread has left a run that was stopped and has ended. */
    void left(AwardId run);

    /** Called when a handler has reported progress. */
    void progressed(AwardId run, String text);
  }

  /** A typed kind has so many slots that its first runs alone could fill the heap. */
  private static final int TYPED_SLOW_SECONDS = 5;

  private static final long KEPT_CHECK_MILLIS = 500;

  private final Map<String, KindWindows> windows = new ConcurrentHashMap<>();
  final RunCache cache = new RunCache();
  final DeclaredKinds declarations;
  final Handlers handlers;
  private final Slots slots;
  private final Map<String, Slots> ownSlots = new ConcurrentHashMap<>();
  private final int maxResult;
  private final Optional<ExecutionLog> log;
  private final StepCommands commands;
  private final Supplier<RunCalls> calls;
  private final AttemptCounts counts;
  final Supplier<OpenTelemetry> telemetry;

  /** Only for {@link #tick}. */
  private long keptCheckedAt = Long.MIN_VALUE / 2;

  /** The runs that wait for a slot or have not ended. */
  private final Map<AwardId, Execution> open = new ConcurrentHashMap<>();

  /**
   * @param maxResult the maximum size of a result, in bytes
   * @param log records each start
   * @param calls returns the calls for histories, large values and retentions
   * @param telemetry returns the receiver of spans for a JVM that has no global one
   */
  public Executions(
      Handlers handlers,
      Slots slots,
      int maxResult,
      Optional<ExecutionLog> log,
      AttemptCounts counts,
      StepCommands commands,
      Supplier<RunCalls> calls,
      Supplier<OpenTelemetry> telemetry) {
    this.telemetry = telemetry;
    this.counts = counts;
    this.handlers = handlers;
    this.slots = slots;
    this.maxResult = maxResult;
    this.log = log;
    this.commands = commands;
    this.calls = calls;
    this.declarations = new DeclaredKinds(calls);
  }

  /** Queues a run. It starts when all earlier ones have started and a slot is free. */
  public void start(AwardedTask award, Listener listener) {
    AwardId id = new AwardId(award.id(), award.token());
    TaskSpec spec = award.content().readSpec();
    String kind = Requirement.kindOf(spec.requirement());
    Optional<TaskHandler> handler = handlers.of(kind);
    if (handler.isEmpty()) {
      String error = "the peer has no handler for kind '" + kind + "'";
      listener.ended(
          new Result(award.id(), award.token(), 0, Outcome.FAILURE, Bytes.utf8(error)), 0);
      return;
    }
    Execution execution =
        new Execution(
            new Execution.Run(award, kind, spec.deadline()),
            handler.get(),
            maxResult,
            this,
            slotsOf(kind),
            listener);
    open.put(id, execution);
    execution.slots.execute(execution);
  }

  private Slots slotsOf(String kind) {
    Integer count = handlers.ownSlots().get(kind);
    return count == null ? slots : ownSlots.computeIfAbsent(kind, any -> slots.forKind(count));
  }

  /** Returns the slots to bid for the kinds that have their own; none until feature level 2. */
  public Map<String, Integer> ownSlotsToBid() {
    Map<String, Integer> bid = new HashMap<>();
    handlers
        .ownSlots()
        .forEach((kind, count) -> bid.put(kind, slotsOf(kind).useWith(count).toBid()));
    return bid.isEmpty() || Behaviour.OWN_SLOTS.isAt(commands.level().getAsInt()) ? bid : Map.of();
  }

  StepCommands commands() {
    return commands;
  }

  RunCalls calls() {
    return calls.get();
  }

  KindWindows windowsOf(String kind) {
    return windows.computeIfAbsent(
        kind,
        any -> new KindWindows(handlers.ownSlots().containsKey(kind) ? TYPED_SLOW_SECONDS : 1));
  }

  /**
   * Lends only shared slots: the concurrency of a kind is a promise, and no other kind needs its
   * slots.
   */
  void lendSlot(Execution run, boolean waitsForRoom) {
    if (run.slots == slots) {
      slots.lendForValue(run, waitsForRoom);
    }
  }

  /**
   * Frees the slots of handlers that hang or wait for other tasks. Call it about ten times a second
   * unless {@link #isIdle}. Returns the state of the shared slots.
   *
   * @param nowMillis of a monotonic clock
   */
  public SlotUse tick(long nowMillis) {
    SlotUse shared = tick(slots, nowMillis);
    SlotUse shown = shared;
    for (Map.Entry<String, Slots> pool : ownSlots.entrySet()) {
      SlotUse use = tick(pool.getValue(), nowMillis);
      boolean isBuiltIn =
          pool.getKey().equals(Vote.KIND) || pool.getKey().equals(BuiltInKinds.WINNER);
      shown = isBuiltIn ? shown : shown.plus(use);
    }
    counts.update(shown);
    if (nowMillis - keptCheckedAt >= KEPT_CHECK_MILLIS && cache.hasRuns()) {
      keptCheckedAt = nowMillis;
      handlers.ownSlots().forEach(this::evictAtStandstill);
      if (!open.values().stream().filter(Execution::waitsForLock).toList().isEmpty()) {
        RunCache.evictEverywhere();
      }
      cache.toAsk(System.nanoTime()).forEach(this::ask);
    }
    return shared;
  }

  private void evictAtStandstill(String kind, int count) {
    Slots pool = ownSlots.get(kind);
    long old =
        open.values().stream()
            .filter(it -> it.slots == pool && it.isOlderThan(RunCache.STANDSTILL_NANOS))
            .count();
    if (old >= count) {
      cache.evictRuns(kind);
    }
  }

  private void ask(ParkedRun run) {
    calls()
        .glance(run.task())
        .whenComplete((task, failure) -> {
          if (failure == null && !task.stale()) {
            run.judge(!task.status().terminal(), task.token());
          } else if (failure != null
              && Failures.unwrap(failure) instanceof TasksException it
              && Set.of(Code.NOT_FOUND, Code.GONE).contains(it.code())) {
            run.judge(false, 0);
          }
        });
  }

  private SlotUse tick(Slots pool, long nowMillis) {
    return pool.tick(open.values().stream().filter(it -> it.slots == pool).toList(), nowMillis);
  }

  /** Returns whether {@link #tick} has nothing to do. */
  public boolean isIdle() {
    return open.isEmpty()
        && !cache.hasRuns()
        && slots.isIdle()
        && ownSlots.values().stream().allMatch(Slots::isIdle)
        && counts.slots().isNormal();
  }

  void started(AwardedTask award) {
    log.ifPresent(file -> file.started(award, Instant.now()));
  }

  /** Takes a run out of the queue. Returns false if it has started. */
  public boolean withdraw(AwardId run) {
    Execution execution = open.get(run);
    boolean withdrawn = execution != null && execution.withdraw();
    if (withdrawn) {
      open.remove(run);
    }
    return withdrawn;
  }

  /**
   * Tells a handler that the ledger has stored its step, so that the handler can continue, or its
   * cancel.
   */
  public void stored(StepId step) {
    Execution execution = open.get(step.run());
    if (execution != null && step.isCancel()) {
      execution.noticeCancel();
    } else if (execution != null) {
      execution.stored();
    }
  }

  void ended(AwardId run, Outcome outcome, long nanos) {
    counts.runs().count(outcome, nanos);
    open.remove(run);
  }

  /** Returns the state of a task's handler, if the handler runs here. */
  public RunningHandler handlerOf(String task) {
    return open.values().stream()
        .filter(it -> it.id().equals(task))
        .flatMap(it -> it.inspect().stream())
        .findFirst()
        .orElse(RunningHandler.NONE);
  }

  /** Lets the exact runs end before their next steps, because this peer stops. */
  public void handOver() {
    open.values().forEach(Execution::handOver);
  }

  /** Cancels a run, if it has not ended. */
  public void stop(AwardId run) {
    Execution execution = open.get(run);
    if (execution != null) {
      execution.cancel();
      execution.slots.expectEnd(execution);
    }
  }

  @Override
  public void close() {
    open.values().forEach(Execution::cancel);
    cache.close();
    slots.close();
    ownSlots.values().forEach(Slots::close);
    log.ifPresent(ExecutionLog::close);
  }
}
