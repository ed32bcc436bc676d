package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Stamp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Follows the committed changes of one ledger in the {@link Model}. Checks the verdict of each
 * change, and leaves the rules for accepted changes to the other checks.
 */
final class LogChecks implements LedgerEntry.Applier {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  final SortedSet<String> kindsOf04 = new TreeSet<>();
  final SortedSet<String> teams = new TreeSet<>();
  final Set<String> drains = new TreeSet<>();

  /** The limits that the operator has set, by key. */
  final Map<String, Limit> overrides = new TreeMap<>();

  /** The most permits that any override of a key has allowed. */
  final Map<String, Integer> greatestOverrides = new TreeMap<>();

  final RetentionChecks retentions;
  final Exports exports;
  private final TaskChecks tasks;
  final SignalChecks signals;
  final EarlierChecks earlier;
  private final ProxyChecks proxies;
  private final RepairChecks repairs;
  private final WorkflowChecks workflows;
  private final CleanupChecks cleanups;
  private final RunChecks runs;
  private final Map<Class<?>, Consumer<Change>> checks = new HashMap<>();

  /** The awards, by their fencing tokens. */
  final NavigableMap<Long, ModelTask.Award> awards = new TreeMap<>();

  /** The paused kinds, each with the {@link Model#time} of its pause. */
  final Map<String, Long> paused = new TreeMap<>();

  /** The groups that had no open task when the ledger dropped tasks. */
  final Set<String> idleGroups = new HashSet<>();

  Stamp stamp;

  /** The {@link Model#time} before the latest entry. */
  long entryBeganAt;

  long latestToken;
  private LedgerLog.Entry entry;
  private int changes;
  private boolean hasDropped;

  /** The verdict on the present change. */
  Verdict verdict;

  /** A {@link Model#time} before the leader decided on the present change. */
  long draftedAfter;

  LogChecks(World world, SimulatedLedger ledger, Stamp stamp) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.stamp = stamp;
    this.retentions = new RetentionChecks(world, ledger);
    this.exports = new Exports(world, ledger);
    this.tasks = new TaskChecks(world, ledger);
    this.proxies = new ProxyChecks(world, ledger, tasks);
    this.workflows = new WorkflowChecks(world, ledger, tasks, proxies);
    this.signals = new SignalChecks(world, ledger, tasks);
    this.earlier = new EarlierChecks(world, ledger);
    this.cleanups = new CleanupChecks(world, ledger);
    this.repairs = new RepairChecks(world, ledger, tasks);
    this.runs = new RunChecks(world, ledger, this, tasks, proxies, workflows, cleanups);
    addChecks();
  }

  /** Returns the tasks that the changes of an entry name. */
  static List<String> tasksIn(Bytes entry) {
    List<String> ids = new ArrayList<>();
    LedgerEntry.apply(
        entry,
        new LedgerEntry.Applier() {
          @Override
          public void begin(Stamp stamp, LedgerId ledger) {}

          @Override
          public void beginUnstamped(long wallMillis) {}

          @Override
          public Verdict apply(Change change) {
            ids.add(change.task());
            return Verdict.DONE;
          }
        });
    ids.removeIf(String::isEmpty);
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
    assertEquals(entry.verdicts(), LedgerEntry.apply(entry.bytes(), this));
    signals.endEntry();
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
  void afterRestore(List<LogChecks> old, long floor) {
    latestToken = floor;
    for (LogChecks other : old) {
      latestToken = Math.max(latestToken, other.latestToken);
      other.paused.forEach(paused::putIfAbsent);
      idleGroups.addAll(other.idleGroups);
      other.enforcedOverrides().forEach(this::override);
      kindsOf04.addAll(other.kindsOf04);
      teams.addAll(other.teams);
      drains.addAll(other.drains);
      retentions.takeOver(other.retentions);
      signals.takeOver(other.signals);
    }
  }

  @Override
  public Verdict apply(Change change) {
    model.time++;
    verdict = LedgerEntry.verdict(entry.verdicts(), changes++);
    world.coverage.add(verdict);
    if (entry.discarded().contains(change.task())) {
      assertEquals(Verdict.STALE, verdict, "a change of a discarded task");
      return verdict;
    }
    world.coverage.add(change.getClass());
    world.log(() -> "  %s %.300s".formatted(verdict, change));
    signals.before(change, verdict);
    checks.getOrDefault(change.getClass(), it -> fail("no leader writes " + it)).accept(change);
    return verdict;
  }

  /** Sets the check for a type of change. */
  <C extends Change> void on(Class<C> type, Consumer<C> check) {
    checks.put(type, change -> check.accept(type.cast(change)));
  }

  /** Returns the award that a worker has received, which must be committed. */
  ModelTask.Award awardOf(AwardedTask received) {
    assertTrue(awards.containsKey(received.token()), "an award is not committed");
    ModelTask.Award award = awards.get(received.token());
    assertEquals(award.task.id, received.id(), "the task of a fencing token");
    assertTrue(
        received.seed().isPresent() ? ledger.isAtLevel4() : !award.needsSeed,
        "awards have seeds from level 4 on");
    received.seed().ifPresent(it -> world.seeds.check(award, it));
    return award;
  }

  Optional<ModelTask> open(String id) {
    return model.find(id).filter(ModelTask::isOpen);
  }

  /** Checks that a change is done if it has a task, and is stale otherwise. */
  void change(String id, Optional<ModelTask> task, Consumer<ModelTask> effect) {
    assertEquals(task.isPresent() ? Verdict.DONE : Verdict.STALE, verdict, id);
    task.ifPresent(effect);
  }

  private void doneAtLevel2() {
    assertTrue(ledger.isAtLevel2(), "a release of level 1 cannot read this change");
    done();
  }

  private void done() {
    assertEquals(Verdict.DONE, verdict);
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
          ledger
              .find(id)
              .filter(TaskRecord::isFailedOrStuck)
              .map(it -> tasks.accept(id, it.content()));
      world.coverage.addIf(task.isPresent(), Situation.DISCARDED_SUBMISSION);
      task.ifPresent(it -> world.keys.discardedAfterForgetting(id));
    }
    task.ifPresent(it -> {
      world.coverage.add(Situation.DISCARD);
      repairs.strip(it);
      if (it.isOpen()) {
        runs.ended(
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

  @Override
  public void beginUnstamped(long wallMillis) {
    fail("only data format 4 and restores have entries without a stamp");
  }

  // ---- the changes that RunChecks does not have

  private void addChecks() {
    on(Change.Revisit.class, it -> change(it.id(), open(it.id()), task -> {}));
    on(Change.OfferAgain.class, it -> change(it.id(), open(it.id()), task -> {}));
    on(
        Change.Skip.class,
        it ->
            change(
                it.id(), model.find(it.id()).filter(world.keys::isBlockedBy), world.keys::skipped));
    on(Change.DeleteKeyState.class, it -> ifDone(() -> world.keys.deleted(it.key(), it.version())));
    on(Change.Reopen.class, it -> reopen(it.id()));
    on(Change.ReopenBy.class, this::reopenBy);
    on(Change.Signal.class, it -> signal(it.id(), it.signal(), Optional.empty()));
    on(Change.QueueSignal.class, it -> signal(it.id(), it.signal(), Optional.of(it.signalId())));
    on(Change.SignalOrStart.class, this::signalOrStart);
    on(Change.StartAgain.class, it -> new ReusedIdChecks(world, ledger).follow(it, verdict));
    on(Change.RepairTask.class, this::repair);
    on(Change.PutPiece.class, this::putPiece);
    on(
        Change.DropValue.class,
        it -> ifDone(() -> world.values.dropped(it.value(), stamp.steady())));
    on(Change.DropFailed.class, it -> ifDone(() -> dropFailed(it.id())));
    on(
        Change.DropArchived.class,
        it -> ifDone(() -> retentions.dropped(model.find(it.id()).orElseThrow())));
    on(
        Change.ForgetIds.class,
        it -> {
          done();
          retentions.forgetsIds(it);
        });
    on(Change.SetCompat.class, this::setCompat);
    on(Change.SetDrained.class, this::setDrained);
    on(Change.SetRetention.class, this::setRetention);
    on(Change.Forget.class, it -> dropped());
    on(Change.SetTeam.class, this::setTeam);
    on(Change.ClearPage.class, it -> ifDone(this::clearPage));
    on(Change.Sweep.class, it -> done());
    on(
        Change.SetLimit.class,
        it -> {
          override(it.limit());
          done();
        });
    on(
        Change.ResetLimit.class,
        it -> {
          overrides.remove(it.key());
          done();
        });
    on(Change.DeclareExact.class, it -> done());
    on(Change.EndPage.class, it -> done());
    on(Change.Pause.class, it -> pause(it.kind(), it.paused()));
    on(Change.Seal.class, it -> done());
    on(Change.CancelGroup.class, it -> cancelGroup(it.name()));
    on(Change.CancelGroupBy.class, it -> cancelGroup(it.name()));
    on(Change.GroupCancelled.class, it -> groupCancelled(it.name()));
    on(Change.BoundResults.class, it -> doneAtLevel2());
    on(Change.Grant.class, it -> {});
    on(Change.YieldPermit.class, it -> yieldPermit(it.id()));
    on(Change.Shelve.class, it -> shelve(it.id()));
    on(Change.Deliver.class, this::deliver);
    on(Change.Delivered.class, it -> done());
  }

  private void ifDone(Runnable effect) {
    if (verdict == Verdict.DONE) {
      effect.run();
    }
  }

  private void reopenBy(Change.ReopenBy change) {
    assertEquals(Operator.callerOf(change.id()), change.caller());
    reopen(change.id());
  }

  private void reopen(String id) {
    if (open(id).isPresent()) {
      assertEquals(Verdict.EXISTS, verdict, id);
    } else {
      change(
          id,
          model.find(id).filter(it -> it.isFailed() && !it.hasPassed && !it.isDiscarded),
          repairs::reopen);
    }
  }

  private void signal(String id, HistoryEntry signal, Optional<String> signalId) {
    open(id)
        .ifPresentOrElse(
            task -> signals.signalled(task, signal, signalId, verdict),
            () -> assertEquals(Verdict.STALE, verdict, id));
  }

  private void signalOrStart(Change.SignalOrStart it) {
    assertTrue(ledger.isAtLevel2());
    signals.signalledOrStarted(it.id(), it.content(), it.signal(), it.signalId(), verdict);
  }

  private void repair(Change.RepairTask it) {
    assertEquals(
        model.repairs.contains(it.repair().by()), verdict == Verdict.EXISTS, "a repeated repair");
    ifDone(() -> repairs.carryOut(it.id(), it.repair()));
  }

  private void putPiece(Change.PutPiece it) {
    world.values.stored(it.piece().value(), stamp.steady());
    doneAtLevel2();
  }

  private void dropFailed(String id) {
    change(id, model.find(id).filter(ModelTask::isFailed), retentions::dropped);
    dropped();
  }

  private void setDrained(Change.SetDrained it) {
    assertTrue(ledger.isAtLevel4(), "release 0.5 cannot read this change");
    if (it.isDrained()) {
      drains.add(it.worker());
    } else {
      drains.remove(it.worker());
    }
    done();
  }

  private void override(Limit limit) {
    overrides.put(limit.key(), limit);
    greatestOverrides.merge(limit.key(), limit.max(), Math::max);
  }

  List<Limit> enforcedOverrides() {
    return overrides.values().stream()
        .filter(it -> ledger.id.homeOf(it) == ledger.id.number())
        .toList();
  }

  private void setCompat(Change.SetCompat it) {
    assertTrue(ledger.isAtLevel4(), "release 0.5 cannot read this change");
    if (it.compat() == Compat.RELEASE_04) {
      kindsOf04.add(it.kind());
      world.model.kindsOnceOf04.add(it.kind());
    } else {
      kindsOf04.remove(it.kind());
    }
    done();
  }

  private void setRetention(Change.SetRetention it) {
    retentions.set(it.retention());
    doneAtLevel2();
  }

  private void setTeam(Change.SetTeam it) {
    assertTrue(ledger.isAtLevel4(), "release 0.5 cannot read this change");
    teams.add(it.team().name());
    done();
  }

  private void clearPage() {
    assertTrue(teams.contains(Plan.TEAM), "a ledger without teams drops its pages whole");
    dropped();
  }

  private void dropped() {
    done();
    hasDropped = true;
    for (String group : List.of(Specs.GROUPS.get(0), Specs.GROUPS.get(1), Plans.ORPHAN_GROUP)) {
      if (ledger.openTasks().noneMatch(it -> it.isIn(group))) {
        idleGroups.add(group);
      }
    }
  }

  private void pause(String kind, boolean on) {
    boolean isFull = paused.size() >= world.scenario.bounds().pausedKinds();
    if (on && isFull && !paused.containsKey(kind)) {
      world.coverage.add(Coverage.Situation.TOO_MANY_PAUSED_KINDS);
      assertEquals(Verdict.TOO_MANY, verdict);
      return;
    } else if (on) {
      paused.putIfAbsent(kind, model.time);
    } else {
      paused.remove(kind);
    }
    done();
  }

  private void cancelGroup(String name) {
    ledger.openTasks().filter(it -> it.isIn(name)).forEach(it -> it.isInCancelledGroup = true);
    doneAtLevel2();
  }

  private void groupCancelled(String name) {
    assertTrue(
        verdict == Verdict.STALE
            || ledger.openTasks().noneMatch(it -> it.isIn(name) && it.isInCancelledGroup),
        () -> "a task outlives the cancel of group " + name);
  }

  private void shelve(String id) {
    assertTrue(ledger.isAtLevel2());
    yieldPermit(id);
  }

  private void yieldPermit(String id) {
    if (verdict != Verdict.STALE) {
      change(id, open(id).filter(it -> !it.isHeld), it -> {});
    }
  }

  private void deliver(Change.Deliver change) {
    change.letters().letters().forEach(it -> world.coverage.add(it.getClass()));
    done();
  }
}
