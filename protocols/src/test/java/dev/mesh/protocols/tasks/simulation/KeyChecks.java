package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Serial;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The manual's promises of keys: their tasks run one at a time and in order, and each sees the
 * state that the one before has left. Knows nothing of how a ledger keeps its queues.
 */
final class KeyChecks {
  /** A key as the model knows it. Times are by the steady clock. */
  private static final class ModelKey {
    Bytes state = Bytes.EMPTY;

    /** Another state that the key may have after the present entry. */
    Bytes otherState = Bytes.EMPTY;

    /** The task that has begun to run with the key, and has not passed it on; null if none has. */
    ModelTask head;

    /** The latest head that was stopped during a run; null if there is none. */
    ModelTask stopped;

    /** The id of the head after the latest entry; that task may not have run yet. */
    Optional<String> shownHead = Optional.empty();

    long usedAt;

    /** The version that a list has shown for the present state; 0 if none has. */
    long version;

    /** The versions that lists have shown for earlier states. */
    final Set<Long> oldVersions = new HashSet<>(Set.of(0L));

    void store(Bytes next) {
      state = next;
      otherState = next;
      oldVersions.add(version);
      version = 0;
    }
  }

  private final World world;
  private final Model model;
  private final Map<String, ModelKey> keys = new TreeMap<>();

  KeyChecks(World world) {
    this.world = world;
    this.model = world.model;
    Specs.KEYS.forEach(key -> keys.put(key, new ModelKey()));
  }

  private Optional<ModelKey> keyHeldBy(ModelTask task) {
    return task.key().map(keys::get).filter(key -> key.head == task);
  }

  boolean isBlockedBy(ModelTask task) {
    return task.isFailed() && keyHeldBy(task).isPresent();
  }

  /** Returns the failed tasks that block a key. */
  Stream<ModelTask> blockers() {
    return keys.values().stream().map(it -> it.head).filter(it -> it != null && it.isFailed());
  }

  void moveTimes(SimulatedLedger ledger, long millis) {
    keys.forEach((name, key) -> key.usedAt += ledger.id.keeps(name) ? millis : 0);
  }

  // ---- runs

  void awarded(ModelTask task, long now) {
    assertFalse(
        task.isProxy() || task.isSuperseded || task.hasPassed, () -> task + " must not run");
    assertFalse(task.isBehindCancelledTask, () -> task + " starts during the cancel of its group");
    if (task.key().isEmpty()) {
      return;
    }
    ModelKey key = keys.get(task.key().get());
    world.coverage.add(Serial.Mode.QUEUE);
    assertTrue(
        key.head == null
            || key.head == task
            || (key.head.isStopped() && !key.head.hasBegunWithSteps()),
        () -> task + " starts beside " + key.head);
    // An assignment overrules the start time, which is all that holds a clean-up back.
    boolean isAssignedCleanup = task.cleansUpAfter != null && model.assignedIds.contains(task.id);
    if (key.stopped != null
        && key.stopped.isStopped()
        && key.stopped.award.isStopping
        && !isAssignedCleanup) {
      world.coverage.add(Situation.KEY_AFTER_SILENT_RUN);
      assertTrue(
          now >= key.stopped.endedAt + CleanupChecks.RUN_MILLIS,
          () -> task + " starts beside the run of " + key.stopped);
    }
    if (key.head != task && task.cleansUpAfter == null) {
      checkOrder(task);
    }
    key.head = task;
    key.stopped = null;
  }

  /** Checks that a new head overtakes no task that could join the queue before it. */
  private void checkOrder(ModelTask head) {
    for (ModelTask other : model.open) {
      boolean hasJoinedAtOnce =
          other.key().equals(head.key())
              && other.spec.notBefore() == 0
              && other.spec.after().isEmpty()
              && other.endings.isEmpty()
              && other.cleansUpAfter == null;
      assertFalse(
          hasJoinedAtOnce
              && isWanted(other)
              && !mayGiveUp(other)
              && joinedAt(other) < head.queuedAt,
          () -> head + " overtakes " + other);
      boolean hasSameTime =
          other.key().equals(head.key())
              && other.spec.notBefore() != 0
              && other.spec.notBefore() <= head.spec.notBefore()
              && other.spec.after().isEmpty();
      assertFalse(
          hasSameTime
              && world.scenario.isOfLevel3()
              && !world.scenario.has(Feature.RESTORES)
              && !world.scenario.has(Feature.CLOCK_JUMPS)
              && other.acceptedAt < head.queuedAt
              && other.acceptedAt < head.acceptedAt
              && other.award == null
              && other.endings.isEmpty()
              && isWanted(other)
              && !mayGiveUp(other),
          () -> head + " overtakes " + other + ", whose time came first");
      if (joinsWith(other, head) && other.acceptedAt < head.acceptedAt) {
        fail(head + " overtakes " + other + ", which has waited for the same tasks");
      }
      world.coverage.addIf(
          other != head && joinsWith(other, head), Situation.SUCCESSORS_IN_ONE_KEY);
    }
  }

  /** Returns whether the waits of two tasks of a key end together. A restore loses that order. */
  private boolean joinsWith(ModelTask one, ModelTask other) {
    return world.scenario.isOfLevel3()
        && !world.scenario.has(Feature.RESTORES)
        && one.key().equals(other.key())
        && !one.spec.after().isEmpty()
        && one.spec.after().equals(other.spec.after())
        && (one.spec.after().anyEnd() || model.countFailedPredecessors(one) == 0)
        && Stream.of(one, other)
            .allMatch(it ->
                it.spec.notBefore() == 0
                    && it.award == null
                    && it.endings.isEmpty()
                    && isWanted(it)
                    && !it.wasInDeadlock);
  }

  /** The model learns of a child with a key only at the end of an entry. */
  private static long joinedAt(ModelTask task) {
    return Math.max(task.acceptedAt, task.queuedAt);
  }

  private static boolean isWanted(ModelTask task) {
    return !task.isSuperseded
        && !task.isInCancelledGroup
        && !(task.proxy != null && (task.proxy.hasPassedCancelOn || task.proxy.isOrphan));
  }

  private boolean mayGiveUp(ModelTask task) {
    return task.wasInDeadlock
        || task.spec
            .serial()
            .filter(it ->
                !it.heldKeys().isEmpty()
                    && (it.waitMillis() != 60_000
                        || !world.scenario.isOfLevel3()
                        || model.kindsOnceOf04.contains(task.kind)))
            .isPresent();
  }

  /** Returns whether a task has failed in a deadlock, or has waited too long under another key. */
  boolean hasGivenUp(ModelTask task, End end) {
    String error = end.output().asUtf8();
    boolean isDeadlock = error.contains("which is a deadlock");
    boolean hasGivenUp =
        (isDeadlock ? task.wasInDeadlock : mayGiveUp(task) && error.contains("may be a deadlock"))
            && keyHeldBy(task).isEmpty();
    world.coverage.addIf(hasGivenUp, isDeadlock ? Situation.DEADLOCK : Situation.KEY_WAIT_IS_OVER);
    return hasGivenUp;
  }

  /** Returns the tasks whose ends a task waits for. */
  private Stream<ModelTask> awaitedBy(ModelTask task) {
    Stream<ModelTask> head =
        task.key().map(it -> keys.get(it).head).filter(it -> it != task).stream();
    Stream<ModelTask> children =
        task.awaits.stream().map(task.generation.children::get).filter(Objects::nonNull);
    Stream<ModelTask> others =
        Stream.concat(Stream.ofNullable(task.calledId), task.spec.after().tasks().stream())
            .flatMap(it -> model.find(it).stream());
    Stream<ModelTask> stoppedChildren =
        Stream.ofNullable(task.cleansUpAfter)
            .flatMap(parent -> model.all.stream().filter(it -> it.parent == parent))
            .filter(it -> !it.plan.isDetached);
    if (!task.isOpen()) {
      return model.open.stream().filter(it -> it.cleansUpAfter == task);
    }
    return task.isHeld
        ? Stream.of()
        : Stream.of(head, children, others, stoppedChildren).flatMap(it -> it);
  }

  private boolean waitsForItself(ModelTask task) {
    Set<ModelTask> seen = new HashSet<>();
    Deque<ModelTask> next = new ArrayDeque<>(List.of(task));
    while (!next.isEmpty() && !seen.contains(task)) {
      awaitedBy(next.remove()).filter(seen::add).forEach(next::add);
    }
    return seen.contains(task);
  }

  // ---- ends

  void continued(ModelTask task, long now) {
    task.queuedAt = model.time;
    keyHeldBy(task)
        .ifPresent(key -> {
          world.coverage.add(Situation.CONTINUED_HEAD);
          task.award.nextKeyState.ifPresent(key::store);
          key.head = null;
          key.usedAt = now;
        });
  }

  void ended(ModelTask task, End end, long now) {
    boolean isAttached = task.spec.serial().filter(Serial::isAttached).isPresent();
    task.hasPassed |= isAttached;
    if (task.isInCancelledGroup && task.isStopped() && world.scenario.isOfLevel3()) {
      markTasksBehind(task);
    }
    Optional<ModelKey> held = keyHeldBy(task);
    if (held.isEmpty()) {
      return;
    }
    ModelKey key = held.get();
    key.usedAt = now;
    if (task.isStopped()) {
      world.coverage.add(Situation.STOPPED_HEAD);
      task.wasStoppedAsHead = true;
      key.stopped = task.award != null && task.award.isStopping ? task : key.stopped;
      key.head = task.hasBegunWithSteps() && task.cleansUpAfter == null ? task : null;
    } else if (end.status() == Status.COMPLETED) {
      task.award.nextKeyState.ifPresentOrElse(
          next -> storeState(task, key, next), () -> completedWithoutState(task));
      passOn(task, key);
    } else if (end.isPermanent() || isAttached) {
      world.coverage.add(
          isAttached ? Situation.FAILED_KEYED_CHILD : Situation.KEY_AFTER_PERMANENT_FAILURE);
      key.stopped = null; // a discard waits for no run
      passOn(task, key);
    }
  }

  /** A discard waits for no run, and the ledger knows the run of a forgotten task by its id. */
  void discardedAfterForgetting(String id) {
    for (ModelKey key : keys.values()) {
      key.stopped = key.stopped != null && key.stopped.id.equals(id) ? null : key.stopped;
    }
  }

  private void markTasksBehind(ModelTask cancelled) {
    if (cancelled.key().flatMap(it -> keys.get(it).shownHead).equals(Optional.of(cancelled.id))) {
      for (ModelTask it : model.open) {
        if (it.isInCancelledGroup && it.key().equals(cancelled.key())) {
          world.coverage.add(Situation.KEY_IN_CANCELLED_GROUP);
          it.isBehindCancelledTask = true;
        }
      }
    }
  }

  private void completedWithoutState(ModelTask head) {
    if (head.hasInheritedKey
        && !head.generation.stored.containsKey("cancelled:")
        && world.ledgerOf(head.id).isAtLevel4()
        && world.ledgerOf(head.id).hasRulesOf05(head)) {
      head.cleansUpAfter.endOfCleanup = head.end;
    }
  }

  /**
   * A clean-up changes the state that it has seen: if its run says so, or if it has missed the
   * cancel and no other task has had the key. Otherwise a child must have changed a state.
   */
  private void storeState(ModelTask head, ModelKey key, Bytes next) {
    boolean hasMissedCancel = !head.generation.stored.containsKey("cancelled:");
    boolean isFresh = key.state.equals(head.award.history.get("key:"));
    if (head.cleansUpAfter == null) {
      key.store(next);
    } else if (hasMissedCancel
        && head.hasInheritedKey
        && isFresh
        && world.ledgerOf(head.id).hasRulesOf05(head)) {
      world.coverage.add(Situation.OUTRUN_CANCEL);
      head.cleansUpAfter.endOfCleanup = head.end;
      key.store(next);
    } else if (!hasMissedCancel && head.award.hasStateThatCounts && isFresh) {
      world.coverage.add(Situation.STATE_AFTER_CANCEL);
      key.store(next);
    } else if (hasMissedCancel) {
      Map<String, Bytes> seen = head.award.history;
      head.generation.children.forEach((entry, child) -> {
        if (child.isProxy() && seen.containsKey(entry) && key.state.equals(seen.get("key:"))) {

          key.store(next);
        } else if (child.isProxy()) {
          key.otherState = next; // the result may have come during the run
        }
      });
    }
  }

  private static void passOn(ModelTask head, ModelKey key) {
    head.hasPassed = true;
    key.head = null;
  }

  void skipped(ModelTask blocker) {
    passOn(blocker, keyHeldBy(blocker).orElseThrow());
  }

  // ---- the operator's view of states

  Bytes stateOf(String key) {
    return keys.get(key).state;
  }

  /** Checks that a list gives no state the version of an earlier one. */
  void listed(String name, long version) {
    ModelKey key = keys.get(name);
    assertFalse(key.oldVersions.contains(version), () -> name + " has an old version again");
    key.version = version;
  }

  /** Checks that a deletion meets no head, and no later state than the listed one. */
  void deleted(String name, long version) {
    ModelKey key = keys.get(name);
    assertTrue(
        key.version == version || key.state.isEmpty(),
        () -> "a later state of " + name + " is deleted");
    assertTrue(
        key.head == null || (key.head.isStopped() && !key.head.hasBegunWithSteps()),
        () -> key.head + " loses its state");
    key.store(Bytes.EMPTY);
  }

  /** Returns whether the parent of a stopped child waits for the end of this clean-up. */
  boolean owesAnswer(ModelTask cleanup) {
    return cleanup.cleansUpAfter.proxy != null
        && cleanup.hasInheritedKey
        && cleanup.endings.isEmpty();
  }

  /** Gives the key of a stopped head to its clean-up. */
  void handOver(ModelTask stopped, ModelTask cleanup) {
    SimulatedLedger ledger = world.ledgerOf(stopped.id);
    // A task that has continued as new may have its key again, without a run. A head without
    // stored steps keeps its key if an earlier run has reported a first step late.
    boolean hasKeyAgain =
        (stopped.endings.size() == 1 || stopped.wasStoppedAsHead)
            && stopped
                .key()
                .flatMap(it -> ledger.viewOf(it).head())
                .equals(Optional.of(cleanup.id));
    cleanup.hasInheritedKey =
        ledger.isAtLevel3() && (keyHeldBy(stopped).isPresent() || hasKeyAgain);
    keyHeldBy(stopped).ifPresent(key -> key.head = cleanup);
  }

  /** Checks that a child whose end has reached its parent has nothing left to clean up. */
  void checkHasLetGo(ModelTask child) {
    ModelTask head = keys.get(child.key().orElseThrow()).head;
    boolean cleansUp = head != null && head.cleansUpAfter == child && head.endings.isEmpty();
    assertFalse(
        cleansUp && child.endings.size() == 1 && child.award.generation == child.generation,
        () -> "the end of " + child + " overtakes its clean-up");
  }

  // ---- what users see after each entry

  void endEntry(SimulatedLedger ledger) {
    if (world.scenario.has(Feature.KEYS)) {
      keys.keySet().stream()
          .filter(ledger.id::keeps)
          .forEach(it -> check(ledger, ledger.viewOf(it)));
      ledger.forEachTask(this::checkTask);
      checkRivals(ledger);
      model.open.stream()
          .filter(it -> (it.key().isPresent() || !it.spec.after().isEmpty()) && !it.wasInDeadlock)
          .forEach(it -> it.wasInDeadlock = waitsForItself(it));
    }
  }

  private void check(SimulatedLedger ledger, KeyView view) {
    ModelKey key = keys.get(view.key());
    if (view.state().equals(key.otherState)) {
      if (!key.otherState.equals(key.state)) {
        key.store(key.otherState);
      }
    } else if (view.state().isEmpty()
        && !key.state.isEmpty()
        && view.key().equals(Specs.FLEETING)) {
      world.coverage.add(Situation.EXPIRED_STATE);
      assertTrue(
          ledger.checks.stamp.steady() >= key.usedAt + Specs.TTL_MILLIS,
          "the state has gone early");
      key.store(Bytes.EMPTY);
    }
    key.otherState = key.state;
    key.shownHead = view.head();
    checkView(view);
    assertEquals(key.state, view.state(), () -> "the state of " + view.key());
  }

  /** Checks the head and the queue of a key. Its state may have expired since the latest entry. */
  void checkView(KeyView view) {
    ModelKey key = keys.get(view.key());
    assertTrue(
        view.state().equals(key.state)
            || (view.state().isEmpty() && view.key().equals(Specs.FLEETING)),
        () ->
            "the state of "
                + view.key()
                + " is "
                + view.state().asUtf8()
                + ", not "
                + key.state.asUtf8());
    assertEquals(key.head != null && key.head.isFailed(), view.isBlocked(), view::toString);
    assertTrue(
        key.head == null || view.head().equals(Optional.of(key.head.id)),
        () -> view + " lacks " + key.head);
    assertTrue(view.head().isPresent() || view.waiting() == 0, view::toString);
    for (String id : view.next()) {
      assertTrue(
          model.find(id).filter(it -> it.isOpen() && !it.isHeld).isPresent(), view::toString);
    }
  }

  private void checkTask(TaskRecord found) {
    ModelTask task = model.find(found.id()).orElseThrow();
    if (task.isHeld && task.key().isPresent() && task.cleansUpAfter == null) {
      assertEquals(
          Optional.of(keys.get(task.key().get()).state),
          found.history().find("key:").map(HistoryEntry::result),
          () -> "the state that " + task + " sees");
    }
    Optional<String> winner = found.history().find("superseded:").map(it -> it.result().asUtf8());
    task.hasReplacedRival |= found.history().has("replaces:");
    if (winner.isPresent() && !task.isSuperseded && !task.isProxy() && task.cleansUpAfter == null) {
      Serial.Mode mode = task.spec.serial().orElseThrow().mode();
      world.coverage.add(mode);
      task.isSuperseded = true;
      assertNull(task.award, () -> task + " has run, and gives way");
      assertEquals(
          rivalryOf(task), rivalryOf(model.latest(winner.get()).orElseThrow()), task::toString);
      assertNotEquals(Serial.Mode.QUEUE, mode, task::toString);
    }
  }

  private static List<Object> rivalryOf(ModelTask task) {
    return List.of(task.key(), task.kind, task.spec.serial().orElseThrow().mode());
  }

  /**
   * A key and a kind have one open singleton, and one debounced task that has not started. From
   * level 3 on, one that has lost the place of its rival may stay beside the next.
   */
  private static void checkRivals(SimulatedLedger ledger) {
    Set<List<Object>> rivalries = new HashSet<>();
    ledger
        .openTasks()
        .filter(it -> it.key().isPresent() && isWanted(it) && it.endings.isEmpty())
        .forEach(task -> {
          Serial.Mode mode = task.spec.serial().orElseThrow().mode();
          boolean counts =
              mode == Serial.Mode.SINGLETON
                  || (mode == Serial.Mode.DEBOUNCE
                      && task.award == null
                      && !(task.hasReplacedRival && ledger.isAtLevel3()));
          assertTrue(!counts || rivalries.add(rivalryOf(task)), () -> task + " has a rival");
        });
  }

  /** Counts the keys of a ledger whose states stay for ever. */
  long countLastingStates(SimulatedLedger ledger) {
    return keys.entrySet().stream()
        .filter(it -> ledger.id.keeps(it.getKey()) && !it.getKey().equals(Specs.FLEETING))
        .filter(it -> !it.getValue().state.isEmpty())
        .count();
  }
}
