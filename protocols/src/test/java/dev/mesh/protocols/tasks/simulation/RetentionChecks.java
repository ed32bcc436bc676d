package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** How long one ledger must keep its ended tasks, and when they must be gone. */
final class RetentionChecks {
  private final World world;
  private final SimulatedLedger ledger;

  /** The retentions of kinds that still count: at most one of the code and one of an operator. */
  private final List<KindRetention> chosen = new ArrayList<>();

  /** The tasks that were deleted early, each with the shortest named retention since then. */
  private final Map<ModelTask, Long> owedIds = new LinkedHashMap<>();

  RetentionChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.ledger = ledger;
  }

  private long now() {
    return ledger.checks.stamp.steady();
  }

  void set(KindRetention next) {
    assertFalse(yieldsToCode(next), () -> next + " replaces the retention that code has named");
    chosen.removeIf(it -> it.kind().equals(next.kind()) && isOfOperator(it) == isOfOperator(next));
    if (next.millis() > 0) {
      chosen.add(next);
    }
    owedIds.replaceAll((task, millis) -> Math.min(millis, namedRetentionOf(task.kind)));
    ledger
        .tasks()
        .filter(it -> it.hasOwnRetention)
        .forEach(it -> it.retention = Math.min(it.retention, retentionOf(it.kind)));
    ledger
        .tasks()
        .filter(ModelTask::isFailed)
        .forEach(it -> it.retention = Math.min(it.retention, retentionOfFailed(it.kind)));
  }

  private boolean yieldsToCode(KindRetention next) {
    return next.source() == Source.TYPED
        && chosen.stream()
            .anyMatch(it -> it.kind().equals(next.kind()) && it.source() == Source.CODE);
  }

  private static boolean isOfOperator(KindRetention retention) {
    return retention.source() == Source.OPERATOR;
  }

  void takeOver(RetentionChecks old) {
    old.chosen.stream().filter(it -> !yieldsToCode(it)).forEach(this::set);
  }

  /** Returns the retention that counts for each kind that has one, in alphabetical order. */
  Map<String, KindRetention> byKind() {
    Map<String, KindRetention> all = new TreeMap<>();
    chosen.forEach(it -> all.merge(it.kind(), it, (one, other) -> isOfOperator(one) ? one : other));
    return all;
  }

  private long retentionOf(String kind) {
    KindRetention own = byKind().get(kind);
    long usual = world.scenario.settings().retentionMillis();
    return own == null ? usual : Math.max(own.millis(), own.source() == Source.TYPED ? usual : 0);
  }

  private long namedRetentionOf(String kind) {
    KindRetention own = byKind().get(kind);
    return own == null || own.source() == Source.TYPED ? 0 : own.millis();
  }

  /** Notes that ids may go for lack of space. */
  void forgetsIds(Change.ForgetIds change) {
    if (change.upTo() == Long.MAX_VALUE) {
      assertTrue(world.scenario.hasLittleRoomForEnded(), "ids go although there is room");
      owedIds.keySet().removeIf(it -> it.kind.equals(change.kind()));
    }
  }

  private long retentionOfFailed(String kind) {
    KindRetention own = byKind().get(kind);
    long usual = world.scenario.settings().failedRetentionMillis();
    return own == null || own.source() == Source.TYPED ? usual : Math.max(own.millis(), usual);
  }

  void ended(ModelTask task) {
    task.endedAt = now();
    task.hasEndedAtLevel2 = ledger.isAtLevel2();
    task.hasEndedAtLevel5 = ledger.isAtLevel5();
    task.isExported = false;
    task.hasOwnRetention = !task.isFailed() && byKind().containsKey(task.kind);
    task.retention = task.isFailed() ? retentionOfFailed(task.kind) : retentionOf(task.kind);
  }

  /**
   * Gives a moved task what is left of its retention. An open or failed one has just become
   * cancelled.
   */
  void moved(ModelTask old, ModelTask moved) {
    moved.movedAt = now();
    moved.hasOwnRetention = true;
    boolean hasEnded = !old.isOpen() && old.end.status == moved.end.status;
    moved.isExported = hasEnded && old.isExported;
    moved.endedAt = hasEnded ? old.endedAt : now();
    moved.retention = Math.min(hasEnded ? old.retention : Long.MAX_VALUE, retentionOf(old.kind));
  }

  /** Returns whether the ledger need not have a task any more. */
  boolean mayBeGone(ModelTask task) {
    return task.isDeleted || task.isDropped || (!task.isOpen() && !task.isFailed() && mayGo(task));
  }

  private boolean mayGo(ModelTask task) {
    return now() >= task.endedAt + task.retention || world.scenario.hasLittleRoomForEnded();
  }

  /** Notes that the ledger has dropped a failed task, or the whole record of another one. */
  void dropped(ModelTask task) {
    assertFalse(task.isOpen() || world.keys.isBlockedBy(task), () -> task + " is dropped");
    assertTrue(mayGo(task), () -> task + " goes before its retention is over");
    if (task.hasOwnRetention) {
      boolean isEarly = now() < task.endedAt + task.retention;
      world.coverage.add(isEarly ? Situation.KEPT_TASK_GIVES_WAY : Situation.OWN_RETENTION_IS_OVER);
    }
    if (ledger.isAtLevel5() && (task.hasOwnRetention || task.isFailed())) {
      owedIds.put(task, namedRetentionOf(task.kind));
    }
    task.isDropped = true;
    task.stream = new ModelStream();
  }

  /** Checks that the ledger has all tasks whose retention lasts. */
  void checkKept() {
    ledger
        .tasks()
        .filter(it -> !it.isOpen() && !mayBeGone(it))
        .forEach(it -> assertTrue(ledger.find(it.id).isPresent(), () -> it + " is lost"));
    for (ModelTask task : owedIds.keySet()) {
      assertTrue(
          !owesId(task) || ledger.knows(task.id),
          () -> "the id of " + task + " is forgotten before its named retention");
    }
  }

  /** Returns whether a task was deleted early, and its id and its requests must still be known. */
  boolean owesId(ModelTask task) {
    return owedIds.containsKey(task) && !task.isDeleted && now() < task.endedAt + owedIds.get(task);
  }

  /** Checks that no task outlives the retention of its kind. The leader must have nothing to do. */
  void checkGone(long steadyNow) {
    ledger
        .tasks()
        .filter(it ->
            it.hasOwnRetention
                && Math.max(it.endedAt, it.movedAt) + retentionOf(it.kind) < steadyNow)
        .forEach(
            it -> assertTrue(ledger.find(it.id).isEmpty(), () -> it + " outlives its retention"));
  }
}
