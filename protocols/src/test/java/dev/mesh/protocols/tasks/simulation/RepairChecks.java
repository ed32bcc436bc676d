package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Follows what an operator does to the tasks of one ledger: retries, repairs and discards. */
final class RepairChecks {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;

  RepairChecks(World world, SimulatedLedger ledger, TaskChecks tasks) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.tasks = tasks;
  }

  /** Returns the step, timer, child or signal that an entry of a handler belongs to. */
  static String callOf(String entry) {
    return entry
        .replaceFirst("^start:retry:(.*):1$", "$1")
        .replaceFirst("^(start|taken|failed):", "");
  }

  void reopen(ModelTask task) {
    model.reopen(task);
    task.generation.isRetried |= ledger.isAtLevel2() && task.generation.hasRetriedStep();
    task.submittedAt = ledger.checks.stamp.wall();
    task.isHandled &= !task.isProxy() || task.plan.isDetached; // a new child has no marks
  }

  /** Takes its payload and its history from a discarded task. Its children go on alone. */
  void strip(ModelTask task) {
    task.isDiscarded = true;
    task.generation = new ModelTask.Generation(task.generation.number, Bytes.EMPTY);
    task.state = Bytes.EMPTY;
    task.received.clear();
    task.isHandled = false;
    task.hasStartedAfresh = false;
  }

  void carryOut(String id, Repair repair) {
    model.repairs.add(repair.by());
    ModelTask task = model.find(id).or(() -> model.latest(id)).orElseThrow();

    world.coverage.add(repair.action() + " " + (task.isOpen() ? "OPEN" : task.end.status));
    switch (repair.action()) {
      case DELETE -> {
        assertFalse(world.keys.isBlockedBy(task), () -> task + " blocks its key, and is deleted");
        model.delete(id);
        task.generation.children.values().forEach(it -> it.mayBeHandled |= it.isFailed());
      }
      case DROP_SIGNAL -> dropSignal(task, repair.entry());
      case COPY -> copy(task, repair);
      case RERUN -> rerun(task, repair);
      default -> throw new AssertionError("the model has no rule for " + repair);
    }
    if (repair.action() != Repair.Action.DELETE) {
      checkNote(repair.action() == Repair.Action.COPY ? repair.copy() : id, repair.by());
    }
  }

  private void checkNote(String id, String author) {
    // A later change of the entry may have ended or deleted the task.
    ledger
        .find(id)
        .filter(it -> it.isOpen() && it.tries().notes().size() < 2)
        .ifPresent(found ->
            assertTrue(
                found.tries().notes().stream().anyMatch(it -> it.text().endsWith(author)),
                () -> id + " has no note of " + author));
  }

  /** Takes a task from its worker, whose reports count no more. */
  private void fence(ModelTask task) {
    world.coverage.addIf(task.isHeld, Situation.REPAIR_STOPS_RUN);
    task.isHeld = false;
    task.acceptsReports = false;
    task.generation = task.generation.copy();
  }

  private void dropSignal(ModelTask task, String entry) {
    assertTrue(task.isOpen() || task.isFailed(), () -> task + " loses a signal");
    assertFalse(task.generation.stored.containsKey("taken:" + entry), "a taken signal is dropped");
    fence(task);
    ModelTask.Generation history = task.generation;
    assertTrue(
        history.signals.remove(history.signalEntries().get(entry)), () -> task + " lacks " + entry);
    history
        .stored
        .entrySet()
        .removeIf(it -> it.getKey().startsWith("first:") && it.getValue().asUtf8().equals(entry));
  }

  private void copy(ModelTask original, Repair repair) {
    assertEquals(Optional.empty(), original.key(), "a task with a key is copied");
    if (!original.isOpen() && !original.isFailed()) {
      forgetHiddenChildren(original);
    }
    assertTrue(
        tasks.mayBeUnknown(repair.copy()), () -> "a second task has the id " + repair.copy());
    ModelTask copy =
        new ModelTask(repair.copy(), original.plan, original.content, original.acceptedAt);
    copy.isCopy = true;
    copy.isOfLevel2 = original.isOfLevel2;
    copy.submittedAt = ledger.checks.stamp.wall();
    copy.generation = original.generation.copy();
    copy.state = original.state;
    copy.askedFor = original.askedFor;
    copy.cleansUpAfter = original.cleansUpAfter;
    copy.tags.putAll(original.tags);
    copy.settledTags.putAll(original.settledTags);
    ledger.checks.signals.copied(original, copy);
    model.add(copy);
    cut(copy, repair);
    copy.restsOnOriginal = ledger.isAtLevel3() && !repair.isForced() && hasWork(copy);
  }

  private static boolean hasWork(ModelTask task) {
    return task.generation.stored.keySet().stream()
        .anyMatch(it -> it.matches("[^:]+|start:(run|child):.*"));
  }

  /** Returns whether an open parent has the outcome of a task that has ended without failing. */
  private static boolean hasOpenParent(ModelTask task) {
    return !task.isOpen()
        && !task.isFailed()
        && task.parent != null
        && task.parent.isOpen()
        && task.parent.generation.children.containsValue(task);
  }

  private void rerun(ModelTask task, Repair repair) {
    if (ledger.isAtLevel3()) {
      world.coverage.addIf(repair.isForced(), Situation.FORCED_REPAIR);
      assertTrue(repair.isForced() || !hasOpenParent(task), () -> task + " fools its parent");
      ledger.checks.earlier.discardedRun(task);
    }
    assertFalse(task.hasPassed || task.isProxy() || task.isDiscarded, () -> task + " runs again");
    assertFalse(
        task.hasCleanup && !repair.entry().isEmpty() && !repair.isForced(),
        () -> task + " goes on from undone steps");
    if (task.isOpen() || task.isFailed()) {
      task.hasStartedAfresh = task.hasBegunWithSteps();
    } else {
      restart(task);
    }
    if (!task.isOpen()) {
      model.reopen(task);
      task.submittedAt = ledger.checks.stamp.wall();
    }
    fence(task);
    if (task.award != null) {
      task.failures = 0;
      task.losses = 0;
      task.retryAt = 0;
    }
    task.awaits = List.of();
    cut(task, repair);
    task.stream.keepSteps(task.generation.stored.keySet());
  }

  /**
   * Prepares a task that has ended without failing for another run. Its parent has gone on without
   * it.
   */
  private void restart(ModelTask task) {
    model.delete(task.id);
    task.isDeleted = false;
    task.hasCleanup = false;
    forgetHiddenChildren(task);
    // The end of the task has let go of the children of its earlier generations.
    task.children.stream()
        .filter(it -> !task.generation.children.containsValue(it) && !it.isAbandoned)
        .toList()
        .forEach(RepairChecks::letGo);
    task.hasStartedAfresh =
        task.generation.stored.keySet().stream().anyMatch(it -> !it.equals("begun:"));
    task.hasOwnRetention = false;
    if (task.parent != null) {
      letGo(task);
    }
  }

  private static void letGo(ModelTask child) {
    child.parent.children.remove(child);
    child.parent = null;
  }

  /** Previews do not show the start of an unnamed child that has no outcome. */
  private static void forgetHiddenChildren(ModelTask ended) {
    if (!ended.hasEndedAtLevel2 || ended.isDropped) {
      ended.generation = ended.generation.copy();
      ended.generation.stored.keySet().removeIf(it -> it.startsWith("start:run:"));
      ended.generation.children.keySet().removeIf(it -> it.startsWith("run:"));
    }
  }

  /** Removes a call and all later ones from a history, and compares them with the preview. */
  private void cut(ModelTask task, Repair repair) {
    ModelTask.Generation history = task.generation;
    List<String> gone =
        history.stored.keySet().stream()
            .dropWhile(it -> !repair.entry().isEmpty() && !callOf(it).equals(repair.entry()))
            .filter(it -> !it.equals("begun:"))
            .toList();
    assertTrue(
        repair.entry().isEmpty() || !gone.isEmpty(), () -> task + " has no " + repair.entry());
    for (String entry : gone) {
      history.stored.remove(entry);
      history.timers.remove(entry.replace("start:", ""));
      ModelTask child = history.children.remove(entry.replace("start:", ""));
      if (child != null) {
        child.mayBeHandled |= ledger.isAtLevel3() && child.isFailed();
        if (child.parent == task) {
          cutOff(task, child);
        }
      }
    }
    if (ledger.isAtLevel3()) {
      task.state = Bytes.EMPTY;
      task.tags.clear();
      task.tags.putAll(task.settledTags);
      task.restsOnOriginal &= hasWork(task);
    }
    history.isRetried |= history.hasRetriedStep();
    history.isRepaired = true;
    history.work = new TaskSeedChecks.Work();
    history.hasWaited = false;
    history.stored.remove("begun:"); // a page of ended tasks may have lost this mark
    if (repair.check() != 0) {
      List<String> again =
          gone.stream()
              .filter(it -> !it.equals("cancelled:") && !it.startsWith("first:"))
              .map(RepairChecks::callOf)
              .distinct()
              .toList();
      List<String> shown = new ArrayList<>(model.previews.get(repair.by()).again());
      shown.remove("body"); // the ledger writes this step of a notification itself
      shown.remove("late"); // and this one, for a stopped run
      assertEquals(again, shown, "the preview");
    }
  }

  private void cutOff(ModelTask parent, ModelTask child) {
    parent.children.remove(child);
    child.isCutOff = true;
    if (child.isOpen() && child.endings.isEmpty() && !child.plan.isDetached) {
      world.coverage.add(Situation.REPAIR_CANCELS_CHILD);
      child.isAbandoned = true;
    }
    child.isOrphan |= !child.plan.isDetached;
  }
}
