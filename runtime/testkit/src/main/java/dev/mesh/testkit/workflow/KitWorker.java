package dev.mesh.testkit.workflow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TasksException;
import dev.mesh.task.checks.Recording;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.HandledKinds;
import dev.mesh.workflow.KindHandler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Claims one task after the other, and runs its handler on the calling thread. */
final class KitWorker {
  static final String SESSION = "test-kit";

  /** The default of {@code mesh.tasks.max-payload}. */
  static final int MAX_PAYLOAD = LargeValue.MAX_BYTES;

  /** A run takes about as long as the replay of this many entries. */
  private static final int EFFORT_OF_RUN = 100;

  final Interceptors interceptors = new Interceptors();
  final KitChecks checks = new KitChecks();

  private final KitLedger ledger;
  private final Door door;
  private final boolean replaysEveryStep;
  private final Map<String, TaskHandler> handlers = new HashMap<>();
  private final Set<String> capabilities = new HashSet<>();
  private final StepCommands commands;

  /** The last exception of each task, for its stack trace. */
  private final Map<String, Throwable> failures = new HashMap<>();

  /** The runs that have begun and not ended, the latest first. A step may let other tasks run. */
  private final Deque<KitRun> runs = new ArrayDeque<>();

  private long effort;

  KitWorker(KitLedger ledger, Door door, boolean replaysEveryStep) {
    this.door = door;
    this.ledger = ledger;
    this.commands = new StepCommands(this::admit, ledger::level);
    this.replaysEveryStep = replaysEveryStep;
    handlers.put(KitVotes.KIND, KitVotes::hold);
  }

  void handle(String kind, TaskHandler handler) {
    HandledKinds.add(kind, handler);
    handlers.put(kind, handler);
    if (handler instanceof KindHandler<?, ?> typed
        && typed.kind().isExact()
        && Behaviour.HEARD_SIGNALS.isAt(ledger.level())) {
      ledger.declareExact(kind);
    }
  }

  /** Returns the interceptors for the runs of a kind. Those of the mesh's own kinds have none. */
  Interceptors interceptorsOf(String kind) {
    return isBuiltIn(kind) ? new Interceptors() : interceptors;
  }

  static boolean isBuiltIn(String kind) {
    return kind.equals(KitVotes.KIND) || kind.equals(BuiltInKinds.WINNER);
  }

  /** Replays the run of another process dryly, and returns a finding. */
  Optional<String> check(Recording run) {
    return checks.later(() ->
        run.check(handlers.get(run.task().kind()), ledger.level(), ledger.compat(), interceptors));
  }

  Optional<TaskHandler> handlerOf(String kind) {
    return Optional.ofNullable(handlers.get(kind));
  }

  boolean handles(String kind) {
    return handlers.containsKey(kind);
  }

  /** Takes on the capabilities that a new task needs. Returns why a mesh would refuse the task. */
  Optional<TasksException> admit(Task task) {
    capabilities.addAll(task.peer().capabilities());
    return tooLarge("the payload of task '%s'".formatted(task.id()), task.payload().length());
  }

  static Optional<TasksException> tooLarge(String what, int bytes) {
    String message = "%s has %d bytes, more than %d; store it elsewhere and pass its name";
    return bytes <= MAX_PAYLOAD
        ? Optional.empty()
        : Optional.of(
            new TasksException(
                TasksException.Code.TOO_LARGE, message.formatted(what, bytes, MAX_PAYLOAD)));
  }

  Optional<Throwable> lastFailure(String id) {
    return Optional.ofNullable(failures.get(id));
  }

  /** Returns a measure of all work so far, in replayed entries. */
  long effort() {
    return effort;
  }

  /** Runs the next task that is due, until it waits or ends. Returns false if there is none. */
  boolean runNext() {
    Bytes before = ledger.lastEntry();
    // A task with several limits gets its first permits only once a worker has asked for it.
    return claimAndRun() || (!before.equals(ledger.lastEntry()) && claimAndRun());
  }

  private boolean claimAndRun() {
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(handlers.keySet(), capabilities, Optional.empty(), 1);
    Answer answer =
        ledger.call(number -> {
          WorkerId worker = new WorkerId(KitLedger.PEER, number, Optional.of(SESSION));
          return new WorkerCall.Claim(number, worker, wanted, 0, false, false);
        });
    List<AwardedTask> claimed = ((Answer.Claimed) answer).tasks();
    try {
      claimed.forEach(this::run);
    } finally {
      if (runs.isEmpty()) {
        checks.throwFinding();
      }
    }
    return !claimed.isEmpty();
  }

  private void run(AwardedTask task) {
    TaskHandler handler = handlers.get(task.content().readKind());
    ReplayCheck check = new ReplayCheck(task.id(), replaysEveryStep);
    failures.remove(task.id());
    for (Optional<AwardedTask> award = Optional.of(task); award.isPresent(); ) {
      KitRun run =
          new KitRun(
              award.get(),
              ledger,
              commands,
              check,
              interceptorsOf(task.content().readKind()),
              checks,
              door);
      effort += EFFORT_OF_RUN + run.history().entries().size();
      runs.push(run);
      try {
        award = run.run(handler) ? Optional.empty() : Optional.of(awardOf(task.id()));
      } finally {
        runs.pop();
      }
      run.failure().ifPresent(it -> failures.put(task.id(), it));
      failIfParked(task.id(), run.thrown());
    }
  }

  /** No fix comes during a test's call, so that call would hang. */
  private void failIfParked(String id, Optional<Throwable> thrown) {
    ledger
        .state()
        .findBrief(id)
        .filter(ledger.state().defects()::isParked)
        .flatMap(it -> it.record().tries().lastAttempt())
        .ifPresent(it ->
            checks.fail(
                new AssertionError(
                    "task '%s' waits for a fix: %s".formatted(id, it.text()),
                    thrown.orElse(null))));
  }

  private AwardedTask awardOf(String held) {
    return ledger.state().awardOf(ledger.state().heldTask(held).orElseThrow().record());
  }

  /** Lets the requests leave that the calling handler has lingering, because time passes. */
  void sendLingering() {
    Optional.ofNullable(runs.peek()).ifPresent(KitRun::sendLingering);
  }

  /**
   * Ends the exact runs between two steps, as a stopping worker does. Tests of the kit need that.
   */
  void handOver() {
    runs.forEach(KitRun::handOver);
  }

  /** Stops the handler that has called the kit, if the ledger no longer wants its result. */
  void stopIfRevoked() {
    Optional.ofNullable(runs.peek()).ifPresent(KitRun::stopIfRevoked);
  }
}
