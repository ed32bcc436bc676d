package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.ledger.Changes;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.Stamp;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Follows the committed changes of one ledger in the {@link Model}. Checks the verdict of each
 * change, and leaves the rules for accepted changes to the other checks.
 */
final class LogChecks implements Changes {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  final RetentionChecks retentions;
  private final TaskChecks tasks;
  private final SignalChecks signals;
  private final ProxyChecks proxies;
  private final RepairChecks repairs;
  private final WorkflowChecks workflows;
  private final CleanupChecks cleanups;
  private final Changes recorded;

  /** The awards, by their fencing tokens. */
  final NavigableMap<Long, ModelTask.Award> awards = new TreeMap<>();

  /** The paused kinds, each with the {@link Model#time} of its pause. */
  final Map<String, Long> paused = new TreeMap<>();

  /** The groups that had no open task when the ledger dropped tasks. */
  final Set<String> idleGroups = new HashSet<>();

  Stamp stamp;

  /** The {@link Model#time} before the latest entry. */
  long entryBeganAt;

  private long latestToken;
  private LedgerLog.Entry entry;
  private int changes;
  private boolean hasDropped;
  private Verdict verdict;
  private long draftedAfter;

  LogChecks(World world, SimulatedLedger ledger, Stamp stamp) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.stamp = stamp;
    this.retentions = new RetentionChecks(world, ledger);
    this.tasks = new TaskChecks(world, ledger);
    this.proxies = new ProxyChecks(world, ledger, tasks);
    this.workflows = new WorkflowChecks(world, ledger, tasks, proxies);
    this.signals = new SignalChecks(world, ledger, tasks);
    this.cleanups = new CleanupChecks(world, ledger);
    this.repairs = new RepairChecks(world, ledger, tasks);
    this.recorded = world.coverage.recording(this, this::log);
  }

  /** Returns the tasks that the changes of an entry name. */
  static List<String> tasksIn(Bytes entry) {
    List<String> ids = new ArrayList<>();
    InvocationHandler collector =
        (proxy, method, fields) -> {
          if (method.getName().equals("apply") && !fields[0].equals("")) {
            ids.add((String) fields[0]);
          }
          return Verdict.DONE;
        };
    Class<?>[] types = {Changes.class};
    LedgerEntry.apply(
        entry, (Changes) Proxy.newProxyInstance(Changes.class.getClassLoader(), types, collector));
    return ids;
  }

  /**
   * Checks a committed entry.
   *
   * @param decidedAfter a {@link Model#time} before the leader decided on any of its changes
   */
  void follow(LedgerLog.Entry next, long decidedAfter) {
    entry = next;
    changes = 0;
    draftedAfter = decidedAfter;
    entryBeganAt = model.time;
    workflows.beginEntry();
    assertEquals(entry.verdicts(), LedgerEntry.apply(entry.bytes(), recorded));
    workflows.endEntry();
    cleanups.endEntry();
    world.keys.endEntry(ledger);
    if (hasDropped) {
      hasDropped = false;
      retentions.checkKept();
    }
  }

  /** Gives the held tasks back, and moves all times to the wall clock, as a restore does. */
  void beforeRestore() {
    long offset = stamp.wall() - stamp.steady();
    ledger.tasks().forEach(task -> task.moveTimes(offset));
    ledger.openTasks().forEach(task -> task.isHeld = false);
    world.keys.moveTimes(ledger, offset);
  }

  /** Takes over what each new ledger gets from all old ones. */
  void afterRestore(List<LogChecks> old) {
    for (LogChecks other : old) {
      latestToken = Math.max(latestToken, other.latestToken);
      other.paused.forEach(paused::putIfAbsent);
      idleGroups.addAll(other.idleGroups);
      retentions.takeOver(other.retentions);
    }
  }

  @Override
  public Verdict apply(String task, Function<Changes, Verdict> change) {
    model.time++;
    verdict = LedgerEntry.verdict(entry.verdicts(), changes++);
    world.coverage.add(verdict);
    if (entry.discarded().contains(task)) {
      assertEquals(Verdict.STALE, verdict, "a change of a discarded task");
      return verdict;
    }
    return change.apply(recorded);
  }

  private void log(Method change, Object[] fields) {
    if (change.getReturnType() == Verdict.class && !change.getName().equals("apply")) {
      world.log(
          () -> "  %s %s %.300s".formatted(verdict, change.getName(), Arrays.toString(fields)));
    }
  }

  /** Returns the award that a worker has received, which must be committed. */
  ModelTask.Award awardOf(AwardedTask received) {
    assertTrue(awards.containsKey(received.token()), "an award is not committed");
    ModelTask.Award award = awards.get(received.token());
    assertEquals(award.task.id, received.id(), "the task of a fencing token");
    return award;
  }

  private Optional<ModelTask> open(String id) {
    return model.find(id).filter(ModelTask::isOpen);
  }

  /** Checks that a change is done if it has a task, and is stale otherwise. */
  private Verdict change(String id, Optional<ModelTask> task, Consumer<ModelTask> effect) {
    assertEquals(task.isPresent() ? Verdict.DONE : Verdict.STALE, verdict, id);
    task.ifPresent(effect);
    return verdict;
  }

  /** Follows a report, which counts only with the latest fencing token. */
  private Verdict report(String id, long token, Consumer<ModelTask> effect) {
    return change(id, open(id).filter(it -> it.accepts(token)), effect);
  }

  private Verdict doneAtLevel2() {
    assertTrue(ledger.isAtLevel2(), "a release of level 1 cannot read this change");
    return done();
  }

  private Verdict done() {
    assertEquals(Verdict.DONE, verdict);
    return verdict;
  }

  @Override
  public void begin(Stamp next, LedgerId id) {
    assertEquals(ledger.id, id);
    assertTrue(next.steady() >= stamp.steady(), "the steady clock goes back");
    stamp = next;
    entry.discarded().forEach(this::discard);
  }

  /** Lets a task fail for good without its payload and its history. */
  private void discard(String id) {
    world.log(() -> "  discard " + id);
    Optional<ModelTask> task = model.find(id).filter(it -> it.isOpen() || it.isFailed());
    if (task.isEmpty()) {
      task =
          ledger.find(id).filter(TaskRecord::hasFailed).map(it -> tasks.accept(id, it.content()));
      world.coverage.addIf(task.isPresent(), Situation.DISCARDED_SUBMISSION);
    }
    task.ifPresent(
        it -> {
          world.coverage.add(Situation.DISCARD);
          repairs.strip(it);
          if (it.isOpen()) {
            ended(
                it,
                new End(
                    Status.FAILED,
                    ledger.find(id).orElseThrow().end().orElseThrow().output(),
                    0,
                    0,
                    true));
          }
        });
  }

  // ---- a task's way

  @Override
  public Verdict submit(String id, TaskContent content, Optional<WorkerId> winner, boolean isNew) {
    tasks.checkSubmission(id, content, verdict);
    if (verdict == Verdict.DONE) {
      ModelTask task = tasks.accept(id, content);
      tasks.checkDiskShare(task);
      // Of the tasks with a key, only the head gets its worker.
      winner.filter(any -> task.key().isEmpty() || hasAward(id)).ifPresent(it -> award(task, it));
    }
    return verdict;
  }

  /** Returns whether the ledger has given the next fencing token to a task. */
  private boolean hasAward(String id) {
    return ledger
        .find(id)
        .flatMap(TaskRecord::award)
        .filter(it -> it.token() == latestToken + 1)
        .isPresent();
  }

  @Override
  public Verdict award(String id, WorkerId winner) {
    if (verdict == Verdict.DONE) {
      award(open(id).orElseGet(() -> fail(id + " gets an award, and is not open")), winner);
    }
    return verdict;
  }

  @Override
  public Verdict awardOutOfTurn(String id, WorkerId winner) {
    assertTrue(ledger.isAtLevel2());
    return award(id, winner);
  }

  @Override
  public Verdict revisit(String id) {
    return change(id, open(id), task -> {});
  }

  @Override
  public Verdict skip(String id) {
    return change(id, model.find(id).filter(world.keys::isBlockedBy), world.keys::skipped);
  }

  private void award(ModelTask task, WorkerId winner) {
    assertTrue(
        paused.getOrDefault(task.kind, Long.MAX_VALUE) > draftedAfter,
        () -> task + " gets an award while its kind is paused");
    tasks.checkAward(task, draftedAfter);
    tasks.checkCapabilities(task, winner);
    world.keys.awarded(task, stamp.steady());
    task.award = new ModelTask.Award(task, ++latestToken, winner);
    task.award.startedAt = winner.isOutside() ? stamp.wall() : 0;
    awards.put(latestToken, task.award);
    task.isHeld = true;
    task.acceptsReports = true;
    task.awaits = List.of();
  }

  @Override
  public Verdict started(String id, long token, long startedAt) {
    return verdict == Verdict.STALE ? verdict : report(id, token, task -> {});
  }

  @Override
  public Verdict end(String id, long token, End end) {
    Optional<ModelTask> proxy = open(id).filter(ModelTask::isProxy);
    if (proxy.isPresent()) {
      proxies.stop(proxy.get(), verdict).ifPresent(it -> ended(proxy.get(), it));
      return verdict;
    }
    return change(
        id,
        open(id).filter(it -> token == 0 || it.accepts(token)),
        task -> {
          tasks.checkEnd(task, token != 0, end);
          ended(task, end);
        });
  }

  @Override
  public Verdict retry(String id, long token, String error, long notBefore) {
    return report(
        id,
        token,
        task -> {
          assertTrue(task.failures++ < task.spec.retries(), () -> task + " has too many retries");
          if (!tasks.isTimeout(task, error) && !tasks.lacksValue(task, error)) {
            assertEquals(tasks.takeReport(task, Outcome.FAILURE).asUtf8(), error);
          }
          task.retryAt = notBefore;
          task.retriedAt = model.time;
          endRun(task);
        });
  }

  private static void endRun(ModelTask task) {
    task.isHeld = false;
    task.acceptsReports = false;
  }

  @Override
  public Verdict giveBack(String id, long token, boolean lost, String why) {
    return change(
        id,
        open(id).filter(it -> it.isHeld && it.accepts(token)),
        task -> {
          task.isHeld = false; // its result still counts until the next award
          task.award.startedAt = 0;
          task.losses += lost ? 1 : 0;
          assertFalse(
              lost && why.contains("given it back"), () -> task + " loses an orderly worker");
        });
  }

  @Override
  public Verdict passOn(String id, long token, String why) {
    return report(
        id,
        token,
        task -> {
          tasks.takeReport(task, Outcome.WRONG_VERSION);
          endRun(task);
        });
  }

  @Override
  public Verdict runEnded(String id, long token) {
    assertTrue(ledger.isAtLevel2());
    awards.get(token).isStopping = false;
    return verdict;
  }

  @Override
  public Verdict cancelFailed(String id) {
    assertTrue(ledger.isAtLevel2() && model.undoneIds.contains(id));
    Optional<ModelTask> failed =
        model.find(id).filter(it -> it.isFailed() && it.cleansUpAfter == null && !it.isDiscarded);
    // The model does not know the marks of late reports.
    boolean isWorkflow =
        failed.filter(it -> it.hasBegunWithSteps() || verdict == Verdict.DONE).isPresent();
    return change(
        id,
        failed.filter(any -> isWorkflow),
        task -> {
          task.end.until = model.time;
          ended(task, new End(Status.CANCELLED, Bytes.EMPTY, 0, stamp.wall()));
        });
  }

  private void ended(ModelTask task, End end) {
    world.coverage.add(end.status());
    world.values.used(end.output());
    if (end.status() == Status.COMPLETED && task.award != null) {
      task.stream.keepOnly("", task.award.token);
    }
    boolean wasHeld = task.isHeld;
    model.end(task, end.status(), end.output());
    retentions.ended(task);
    workflows.ended(task);
    cleanups.ended(task, wasHeld);
    world.keys.ended(task, end, stamp.steady());
  }

  @Override
  public Verdict offerAgain(String id) {
    return change(id, open(id), task -> {});
  }

  @Override
  public Verdict reopen(String id, Optional<TaskRecord> record) {
    if (open(id).isPresent()) {
      assertEquals(Verdict.EXISTS, verdict, id);
      return verdict;
    }
    return change(
        id,
        model.find(id).filter(it -> it.isFailed() && !it.hasPassed && !it.isDiscarded),
        repairs::reopen);
  }

  // ---- workflows

  @Override
  public Verdict record(String id, long token, List<StepCommand> commands) {
    if (verdict == Verdict.STALE
        && commands.stream().noneMatch(it -> it.name().startsWith("note:"))) {
      awards.get(token).isStopping = false;
    }
    return report(id, token, task -> commands.forEach(it -> workflows.carryOut(task, it)));
  }

  @Override
  public Verdict suspend(String id, long token, Wait wait, long until) {
    return report(
        id,
        token,
        task -> {
          workflows.suspended(task, wait);
          endRun(task);
        });
  }

  @Override
  public Verdict continueAsNew(String id, long token, Continuation next) {
    return report(
        id,
        token,
        task -> {
          assertEquals(tasks.takeReport(task, Outcome.CONTINUED), next.toBytes());
          world.keys.continued(task, stamp.steady());
          workflows.continued(task, next);
          endRun(task);
        });
  }

  @Override
  public Verdict signal(String id, Step signal) {
    return signal(id, signal, Optional.empty());
  }

  @Override
  public Verdict queueSignal(String id, Step signal, String signalId) {
    return signal(id, signal, Optional.of(signalId));
  }

  private Verdict signal(String id, Step signal, Optional<String> signalId) {
    open(id)
        .ifPresentOrElse(
            task -> signals.signalled(task, signal, signalId, verdict),
            () -> assertEquals(Verdict.STALE, verdict, id));
    return verdict;
  }

  @Override
  public Verdict signalOrStart(String id, TaskContent content, Step signal, String signalId) {
    assertTrue(ledger.isAtLevel2());
    signals.signalledOrStarted(id, content, signal, signalId, verdict);
    return verdict;
  }

  @Override
  public Verdict repair(String id, Repair repair, String call) {
    assertEquals(
        model.repairs.contains(repair.by()), verdict == Verdict.EXISTS, "a repeated repair");
    if (verdict == Verdict.DONE) {
      repairs.carryOut(id, repair);
    }
    return verdict;
  }

  // ---- large values

  @Override
  public Verdict putPiece(String kind, LargeValue.Piece piece) {
    world.values.stored(piece.value(), stamp.steady());
    return doneAtLevel2();
  }

  @Override
  public Verdict dropValue(LargeValue value) {
    if (verdict == Verdict.DONE) {
      world.values.dropped(value, stamp.steady());
    }
    return verdict;
  }

  // ---- retention

  @Override
  public Verdict dropFailed(String id, long order) {
    if (verdict == Verdict.DONE) {
      change(id, model.find(id).filter(ModelTask::isFailed), retentions::dropped);
      dropped();
    }
    return verdict;
  }

  @Override
  public Verdict dropArchived(String id, long order) {
    if (verdict == Verdict.DONE) {
      retentions.dropped(model.find(id).orElseThrow());
    }
    return verdict;
  }

  @Override
  public Verdict setRetention(KindRetention retention) {
    retentions.set(retention);
    return doneAtLevel2();
  }

  @Override
  public Verdict forget(int firstKept, int firstKnown) {
    dropped();
    return done();
  }

  private void dropped() {
    hasDropped = true;
    for (String group : List.of(Specs.GROUPS.get(0), Specs.GROUPS.get(1), Plans.ORPHAN_GROUP)) {
      if (ledger.openTasks().noneMatch(it -> it.isIn(group))) {
        idleGroups.add(group);
      }
    }
  }

  @Override
  public Verdict sweep() {
    return done();
  }

  @Override
  public Verdict endPage(int page) {
    return done();
  }

  // ---- the whole ledger

  @Override
  public Verdict pause(String kind, boolean on) {
    boolean isFull = paused.size() >= world.scenario.bounds().pausedKinds();
    if (on && isFull && !paused.containsKey(kind)) {
      world.coverage.add(Coverage.Situation.TOO_MANY_PAUSED_KINDS);
      assertEquals(Verdict.TOO_MANY, verdict);
      return verdict;
    } else if (on) {
      paused.putIfAbsent(kind, model.time);
    } else {
      paused.remove(kind);
    }
    return done();
  }

  @Override
  public Verdict seal(String call) {
    return done();
  }

  @Override
  public Verdict cancelGroup(String name) {
    ledger.openTasks().filter(it -> it.isIn(name)).forEach(it -> it.isInCancelledGroup = true);
    return doneAtLevel2();
  }

  @Override
  public Verdict groupCancelled(String name, long order) {
    assertTrue(
        verdict == Verdict.STALE
            || ledger.openTasks().noneMatch(it -> it.isIn(name) && it.isInCancelledGroup),
        () -> "a task outlives the cancel of group " + name);
    return verdict;
  }

  @Override
  public Verdict boundResults(long bytes) {
    return doneAtLevel2();
  }

  // ---- other ledgers

  @Override
  public Verdict shelve(String id) {
    assertTrue(ledger.isAtLevel2());
    return yieldPermit(id);
  }

  @Override
  public Verdict grant(String ticket) {
    return verdict;
  }

  @Override
  public Verdict yieldPermit(String id) {
    return verdict == Verdict.STALE
        ? verdict
        : change(id, open(id).filter(it -> !it.isHeld), it -> {});
  }

  @Override
  public Verdict deliver(Letter.Batch letters) {
    letters.letters().forEach(it -> world.coverage.add(it.getClass()));
    return done();
  }

  @Override
  public Verdict delivered(int other, long lastLetter) {
    return done();
  }

  // ---- what no leader writes

  @Override
  public void beginUnstamped(long wallMillis) {
    fail("only data format 4 and restores have entries without a stamp");
  }

  @Override
  public Verdict step(String id, long token, Step step) {
    return fail("only data format 4 has this change");
  }

  @Override
  public Verdict raiseTokens(long floor) {
    return fail("only a restore has this change");
  }
}
