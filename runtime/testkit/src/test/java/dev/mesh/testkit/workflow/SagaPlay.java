package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.cache.RunCache;
import dev.mesh.testkit.sagas.Bank;
import dev.mesh.testkit.sagas.Operator;
import dev.mesh.testkit.sagas.Order;
import dev.mesh.testkit.sagas.Orders;
import dev.mesh.testkit.sagas.Outside;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.testkit.sagas.Transfer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs one random order on the real ledger and the real engine. A fault can come before and after
 * each effect and each report, between statements, and during waits.
 */
final class SagaPlay extends KitLedger implements Outside {
  private static final Duration TICK = Duration.ofSeconds(4);

  private static final int MAX_ROUNDS = 400;

  /** The mesh waits this long for a lost try. */
  private static final int PATIENCE_MILLIS = 30_000;

  private enum Fault {
    CANCEL,
    CANCEL_ANY,
    KILL,
    TIME_OUT,
    STOP,
    NEW_LEADER,
    DEPLOY,
    RETRY,
    TERMINATE
  }

  /** A request that is still under way when its try has ended. */
  private record Late(Transfer transfer, long atMillis, boolean isAwaited) {}

  final Bank bank = new Bank();
  final Operator operator;

  private final SplittableRandom random;
  private final Order order;
  private final WorkflowKit kit = new WorkflowKit(this, false, 1_000_000);

  private final List<RunCache> caches = new ArrayList<>();
  private final Queue<Late> late = new PriorityQueue<>(Comparator.comparingLong(Late::atMillis));
  private final Set<Long> deadTokens = new HashSet<>();

  /** The tasks that have a reason to be stuck: a failed undo, bad code, or a lost last attempt. */
  private final Set<String> excused = new HashSet<>();

  /** The tasks that have lost a run, and so may not know the outcome of a step. */
  private final Set<String> bereft = new HashSet<>();

  /** Whether the deployed code lacks the undos of the steps that have begun. */
  private boolean isBadlyDeployed;

  private final int pointsPerFault;
  private int faultsLeft;

  /** These are kept back until the first undo. */
  private int faultsForEnding;

  private boolean isDisturbing;
  private String root = "";

  SagaPlay(long seed) {
    super(1_000_000_000_000L, Duration.ofDays(365).toMillis());
    random = new SplittableRandom(seed);
    order = Orders.draw(random, "o");
    operator = new Operator(kit.workflows(), bank, order);
    startWorker();
    pointsPerFault = 3 + random.nextInt(25);
    faultsLeft = random.nextInt(7);
    faultsForEnding = random.nextInt(1 + faultsLeft);
  }

  @Override
  RunCache workerCache() {
    return caches.get(caches.size() - 1);
  }

  private void startWorker() {
    caches.add(random.nextInt(3) == 0 ? new RunCache(0, 1 << 30, 1 << 30) : RunCache.none());
  }

  void play() {
    boolean isHurried = random.nextInt(4) == 0;
    Instant deadline =
        kit.now()
            .plus(isHurried ? Duration.ofSeconds(1L + random.nextInt(30)) : Duration.ofDays(30));
    boolean mustComplete = faultsLeft == 0 && !isHurried && !order.canFail();
    new Shop(this, TICK).handleAt(kit.workflows(), random.nextInt(3) == 0 ? 10 : 0);
    root = kit.workflows().start(Shop.taskOf(order).id("o").with(it -> it.deadline(deadline))).id();
    try {
      for (int round = 0;
          state().kinds().openTasks() > 0 || !operator.stuckTasks().isEmpty();
          round++) {
        assertTrue(round < MAX_ROUNDS, "the tasks do not end");
        operator.stuckTasks().stream()
            .filter(any -> random.nextBoolean())
            .findFirst()
            .ifPresent(this::free);
        operator.tasksToSkip().forEach(kit::skip);
        kit.runFor(TICK.multipliedBy(random.nextInt(2 + round)));
        point();
      }
    } finally {
      caches.forEach(RunCache::close);
    }
    landUntil(Long.MAX_VALUE);
    state().checkInvariants();
    operator.audit(root);
    bank.log("ENDS " + kit.view(root).status());
    if (mustComplete) {
      assertEquals(TaskStatus.COMPLETED, kit.view(root).status());
    }
  }

  private void free(TaskView stuck) {
    boolean isAllowed =
        operator
                .unknownCall(stuck)
                .filter(it -> it.startsWith("child:") || bereft.contains(stuck.id()))
                .isPresent()
            || excused.contains(stuck.id())
            || operator.isSpentCleanup(stuck)
            || (bereft.contains(stuck.id()) && stuck.error().orElseThrow().contains("time-out"));
    assertTrue(isAllowed, () -> "a task is stuck without a reason: " + stuck.error());
    landUntil(nowMillis());
    operator.unknownCall(stuck).ifPresent(any -> landUntil(nowMillis() + PATIENCE_MILLIS));
    isBadlyDeployed = false;
    excused.remove(stuck.id());
    operator.free(stuck, kit::retry);
  }

  // ---- the points

  @Override
  public void visit(Visit visit) {
    bank.note(visit);
  }

  @Override
  public void pass(String task) {
    point();
    if (isHit(4 * pointsPerFault)) {
      bank.log("GLITCH " + task);
      excused.add(task);
      throw new IllegalStateException("a glitch between two calls");
    }
  }

  @Override
  public boolean lacksUndo(String task, String item) {
    boolean lacks = isBadlyDeployed && bank.hasHeardOf(item);
    if (lacks) {
      excused.add(task);
    }
    return lacks;
  }

  @Override
  public int rotation() {
    return random.nextInt(3);
  }

  @Override
  public void send(Transfer transfer) throws Exception {
    bank.expect(transfer);
    if (transfer.isUndo()) {
      faultsLeft += faultsForEnding;
      faultsForEnding = 0;
    }
    List<Long> tokens = tokensOf(transfer.origin().task());
    if (isHit(2 * pointsPerFault)) { // a lost try matters most right before an ending
      disturb(Fault.KILL);
      disturb(random.nextBoolean() ? Fault.CANCEL : Fault.NEW_LEADER);
    }
    point();
    if (!transfer.isUndo() && tokens.stream().anyMatch(deadTokens::contains)) {
      int delay = random.nextInt(2 * PATIENCE_MILLIS);
      late.add(new Late(transfer, nowMillis() + delay, delay < PATIENCE_MILLIS));
      throw new Declined("the worker is dead");
    }
    failPerhaps(transfer);
    if (random.nextInt(4) == 0) {
      takeTime();
    }
    landUntil(nowMillis());
    land(transfer, !tokens.isEmpty() && tokens.equals(tokensOf(transfer.origin().task())));
    point();
    if (transfer.type() != Transfer.Type.PAY) {
      failPerhaps(transfer);
    }
    if (random.nextBoolean() && Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  /** Lets other tasks run while a step works. They share its thread, but not its interrupt. */
  private void takeTime() {
    boolean isInterrupted = Thread.interrupted();
    kit.runFor(TICK);
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void failPerhaps(Transfer transfer) throws Exception {
    if (!isHit(pointsPerFault)) {
      return;
    }
    bank.log("FAILS " + transfer);
    if (transfer.isUndo()) {
      excused.add(transfer.origin().task());
    }
    int way = random.nextInt(4);
    if (way == 0 && (transfer.origin().isExact() || !transfer.isUndo())) {
      throw new PermanentFailure("the account is closed");
    } else if (way == 1 && transfer.type() == Transfer.Type.BOOK) {
      late.add(new Late(transfer, nowMillis() + random.nextInt(PATIENCE_MILLIS), false));
      throw new TimeoutException("the bank has not answered");
    }
    throw new Declined("the bank is busy");
  }

  private void landUntil(long millis) {
    while (!late.isEmpty() && late.peek().atMillis() <= millis) {
      Late next = late.remove();
      land(next.transfer(), next.isAwaited());
    }
  }

  /** The bank's refusal may save the books only from a try that the mesh need not wait for. */
  private void land(Transfer transfer, boolean isAwaited) {
    bank.require(
        bank.apply(transfer) || !isAwaited || !transfer.origin().isExact(),
        "an undo has overtaken its step",
        transfer);
  }

  private List<Long> tokensOf(String task) {
    return state().heldTask(task).flatMap(it -> it.record().award()).map(it -> it.token()).stream()
        .toList();
  }

  @Override
  Answer answer(Call call) {
    if (!(call instanceof WorkerCall.Finish finish)) {
      return super.answer(call);
    }
    Result report = finish.result();
    point();
    if (!deadTokens.contains(report.token())) {
      bank.log(
          "  "
              + report.id()
              + " "
              + report.outcome()
              + " "
              + report.commands().stream().map(StepCommand::name).toList());
      Answer answer = super.answer(call);
      bank.require(
          !(answer instanceof Answer.Refused it && it.reason() == Answer.Reason.INVALID),
          "a report is invalid",
          answer);
      point();
      if (!deadTokens.contains(report.token())) {
        return answer;
      }
    }
    return new Answer.Refused(call.number(), Answer.Reason.CONFLICT, "the worker was killed");
  }

  // ---- the faults

  private boolean isHit(int oneIn) {
    boolean isHit = faultsLeft > 0 && !isDisturbing && random.nextInt(oneIn) == 0;
    faultsLeft -= isHit ? 1 : 0;
    return isHit;
  }

  private void point() {
    if (isHit(pointsPerFault)) {
      disturb(random.nextInt(5) == 0 ? Fault.CANCEL : Programs.oneOf(Fault.values(), random));
    }
  }

  private void disturb(Fault fault) {
    isDisturbing = true;
    bank.log(fault.name());
    try {
      inject(fault);
    } catch (RuntimeException e) {
      bank.require(e instanceof TasksException, "a call has failed", e);
      bank.log("REFUSED " + e.getMessage());
    } finally {
      isDisturbing = false;
    }
  }

  private void inject(Fault fault) {
    switch (fault) {
      case CANCEL -> kit.cancel(root);
      case CANCEL_ANY -> withAnyTask(kit::cancel);

      case KILL -> loseRuns(this::kill);
      case TIME_OUT -> loseRuns(() -> skipTo(nowMillis() + Shop.RUN_TIME_OUT.toMillis() + 1));
      case STOP -> {
        kit.worker.handOver();
        startWorker();
      }
      case NEW_LEADER -> changeLeader();
      case DEPLOY -> {
        isBadlyDeployed = true;
        startWorker();
      }
      case RETRY -> withAnyTask(kit::retry);
      case TERMINATE -> withAnyTask(operator::terminate);
    }
  }

  private void withAnyTask(Consumer<String> action) {
    List<String> tasks = bank.tasks();
    if (!tasks.isEmpty()) {
      String task = tasks.get(random.nextInt(tasks.size()));
      bank.log("  of " + task);
      action.accept(task);
    }
  }

  private void kill() {
    state().heldTasks().forEach(it -> deadTokens.add(it.award().orElseThrow().token()));
    desk().sessionsEnded(Set.of(KitWorker.SESSION));
    commit();
    startWorker();
  }

  private void loseRuns(Runnable fault) {
    List<TaskRecord> held = new ArrayList<>(state().heldTasks());
    fault.run();
    for (TaskRecord task : held) {
      bereft.add(task.id());
      if (kit.view(task.id()).status() == TaskStatus.FAILED) {
        excused.add(task.id());
      }
    }
  }
}
