package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.KeyView;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Serial;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
    }
  }

  /** The model learns of a child with a key only at the end of an entry. */
  private static long joinedAt(ModelTask task) {
    return Math.max(task.acceptedAt, task.queuedAt);
  }

  private static boolean isWanted(ModelTask task) {
    return !task.isSuperseded && !(task.proxy != null && task.proxy.hasPassedCancelOn);
  }

  private static boolean mayGiveUp(ModelTask task) {
    return task.spec.serial().filter(it -> !it.heldKeys().isEmpty()).isPresent();
  }

  /** Returns whether a child has failed because it has waited too long under another key. */
  boolean hasGivenUp(ModelTask task, End end) {
    boolean hasGivenUp =
        mayGiveUp(task) && keyHeldBy(task).isEmpty() && end.output().asUtf8().contains("deadlock");
    world.coverage.addIf(hasGivenUp, Situation.KEY_WAIT_IS_OVER);
    return hasGivenUp;
  }

  // ---- ends

  void continued(ModelTask task, long now) {
    task.queuedAt = model.time;
    keyHeldBy(task)
        .ifPresent(
            key -> {
              world.coverage.add(Situation.CONTINUED_HEAD);
              task.award.nextKeyState.ifPresent(key::store);
              key.head = null;
              key.usedAt = now;
            });
  }

  void ended(ModelTask task, End end, long now) {
    boolean isAttached = task.spec.serial().filter(Serial::isAttached).isPresent();
    task.hasPassed |= isAttached;
    Optional<ModelKey> held = keyHeldBy(task);
    if (held.isEmpty()) {
      return;
    }
    ModelKey key = held.get();
    key.usedAt = now;
    if (task.isStopped()) {
      world.coverage.add(Situation.STOPPED_HEAD);
      key.stopped = task.award != null && task.award.isStopping ? task : key.stopped;
      key.head = task.hasBegunWithSteps() && task.cleansUpAfter == null ? task : null;
    } else if (end.status() == Status.COMPLETED) {
      task.award.nextKeyState.ifPresent(next -> storeState(task, key, next));
      passOn(task, key);
    } else if (end.isPermanent() || isAttached) {
      world.coverage.add(
          isAttached ? Situation.FAILED_KEYED_CHILD : Situation.KEY_AFTER_PERMANENT_FAILURE);
      key.stopped = null; // a discard waits for no run
      passOn(task, key);
    }
  }

  /** A clean-up changes the state only if a child has changed one, and nothing undoes that. */
  private void storeState(ModelTask head, ModelKey key, Bytes next) {
    if (head.cleansUpAfter == null) {
      key.store(next);
    } else if (!head.generation.stored.containsKey("cancelled:")) {
      Map<String, Bytes> seen = head.award.history;
      head.generation.children.forEach(
          (entry, child) -> {
            if (child.isProxy() && seen.containsKey(entry) && key.state.equals(seen.get("key:"))) {
              world.coverage.add(Situation.STATE_OF_CANCELLED_PARENT);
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
    assertEquals(key.version, version, () -> "the deleted state of " + name);
    assertTrue(
        key.head == null || (key.head.isStopped() && !key.head.hasBegunWithSteps()),
        () -> key.head + " loses its state");
    key.store(Bytes.EMPTY);
  }

  /** Gives the key of a stopped head to its clean-up. */
  void handOver(ModelTask stopped, ModelTask cleanup) {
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
    if (winner.isPresent() && !task.isSuperseded && task.cleansUpAfter == null) {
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

  /** A key and a kind have one open singleton, and one debounced task that has not started. */
  private static void checkRivals(SimulatedLedger ledger) {
    Set<List<Object>> rivalries = new HashSet<>();
    ledger
        .openTasks()
        .filter(it -> it.key().isPresent() && isWanted(it) && it.endings.isEmpty())
        .forEach(
            task -> {
              Serial.Mode mode = task.spec.serial().orElseThrow().mode();
              boolean counts =
                  mode == Serial.Mode.SINGLETON
                      || (mode == Serial.Mode.DEBOUNCE && task.award == null);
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
