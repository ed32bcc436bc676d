package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.SharedValue;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Follows the histories, children, clean-ups and signals of one ledger in the {@link Model}. The
 * ledger chooses the ids of the tasks that it submits itself, so this class looks them up after the
 * entry, as a caller would in a list.
 */
final class WorkflowChecks {
  private static final Pattern CLEANUP = Pattern.compile("(.+):cleanup(\\.\\d+)?");

  /** A continued task remembers the ids of taken signals up to this part of a history's entries. */
  private static final int ENTRIES_PER_KEPT_ID = 25;

  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;

  /** The open and the failed tasks after the entry. */
  private final List<TaskRecord> listed = new ArrayList<>();

  WorkflowChecks(World world, SimulatedLedger ledger, TaskChecks tasks) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.tasks = tasks;
  }

  void beginEntry() {
    listed.clear();
    ledger.forEachTask(listed::add);
  }

  /** Checks that the ledger has the tasks of the model, and no others but new clean-ups. */
  void endEntry() {
    int open = 0;
    for (TaskRecord found : listed) {
      ModelTask task =
          model
              .find(found.id())
              .filter(it -> it.isOpen() || it.isFailed())
              .orElseGet(() -> acceptCleanup(found));
      assertTrue(
          task.isOpen() == found.isOpen() && task.isHeld == found.isHeld(),
          () -> task + " is stored as " + found);
      open += found.isOpen() ? 1 : 0;
      // The cancel of a parent marks its failed children in lots.
      boolean isOrphan = task.parent != null && task.parent.isStopped() && !task.plan.isDetached;
      assertTrue(
          found.steps().has("handled:") ? task.isHandled || isOrphan : !task.isHandled,
          () -> task + " has the wrong mark");
      world.coverage.addIf(task.isHandled, Coverage.Situation.HANDLED_FAILURE);
      if (world.scenario.level2At() == 0
          && task.isOpen()
          && task.endings.isEmpty()
          && task.cleansUpAfter == null) {
        checkCopies(task, found);
      }
    }
    assertEquals(ledger.openTasks().count(), open, "the number of open tasks");
  }

  /** Checks that a successor has no copy of its own of a large result. */
  private void checkCopies(ModelTask task, TaskRecord found) {
    int most = Math.max(SharedValue.MIN_BYTES, world.scenario.bounds().copiedBytes());
    for (String other : task.spec.after().tasks()) {
      int bytes =
          found.steps().find(StepNames.AFTER + other).map(it -> it.result().length()).orElse(0);
      assertTrue(bytes <= most, () -> task + " has a copy of the result of " + other);
    }
  }

  private ModelTask acceptCleanup(TaskRecord found) {
    Matcher name = CLEANUP.matcher(found.id());
    assertTrue(name.matches(), () -> "nobody has submitted " + found);
    Plan plan = world.plans.of(found.content().payload());
    ModelTask stopped =
        model.withId(name.group(1)).stream()
            .filter(it -> it.isStopped() && it.plan == plan)
            // Level 1 does not recognize a clean-up with omitted previews.
            .filter(it -> it.cleansUpAfter == null || !ledger.isAtLevel2())
            .reduce((earlier, later) -> later)
            .orElseGet(() -> fail(found.id() + " cleans up after no stopped task"));
    assertFalse(stopped.hasCleanup && !tasks.mayForget(), () -> stopped + " has two clean-ups");
    ModelTask cleanup = tasks.accept(found.id(), found.content());
    cleanup.cleansUpAfter = stopped;
    // The late report of a first step may come before the cancel, or lead to an empty history.
    if (!stopped.hasCleanup
        && stopped.cleansUpAfter == null
        && (stopped.hasBegunWithSteps() || found.steps().has(StepNames.BEGUN))) {
      cleanup.generation = new ModelTask.Generation(0, stopped.generation.signalsTaken);
      cleanup.signals.addAll(stopped.signals);
      cleanup.generation.stored.putAll(stopped.generation.stored);
      cleanup.generation.bytes = stopped.generation.bytes;
      cleanup.state = stopped.state;
    }
    stopped.hasCleanup = true;
    world.coverage.add(Coverage.Situation.CLEANUP);
    return cleanup;
  }

  /** Checks, at the end of a seed, that each stopped workflow has got its clean-up. */
  static void checkCleanups(Model model) {
    for (ModelTask task : model.all) {

      assertFalse(
          task.isStopped()
              && task.hasBegunWithSteps()
              && task.cleansUpAfter == null
              && !task.hasCleanup,
          () -> task + " has got no clean-up");
    }
  }

  // ---- commands

  void carryOut(ModelTask task, StepCommand command) {
    world.coverage.add(command.getClass());
    ModelTask.Generation history = task.generation;
    Bytes value = command instanceof StepCommand.Store it ? it.value() : Bytes.EMPTY;
    if (Handler.isNote(command)) {
      world.coverage.add(Coverage.Situation.NOTE);
    } else if (command.name().equals(StepNames.STATE)) {
      task.state = value;
      task.published.add(value);
    } else if (history.stored.putIfAbsent(command.entry(), value) == null) {
      history.bytes += command.entryBytes();
      if (ledger.isAtLevel2() && !command.name().equals(StepNames.BEGUN)) {
        task.losses = 0;
        Optional.ofNullable(history.children.get(command.name().replace("failed:", "")))
            .ifPresent(child -> child.isHandled = true);
      }
      if (command instanceof StepCommand.StartTimer it) {
        history.timers.put(it.name(), ledger.checks.stamp.steady() + it.millis());
      } else if (command instanceof StepCommand.StartChild it) {
        start(task, it);
      } else if (command instanceof StepCommand.RefuseChild it && !ledger.isAtLevel2()) {
        model
            .find(plainId(task, it))
            .filter(earlier -> task.equals(earlier.parent))
            .ifPresent(earlier -> history.namesakes.put(it.name(), earlier));
      }
    }
  }

  private void start(ModelTask parent, StepCommand.StartChild command) {
    Optional<TaskRecord> found = findNew(command.content());
    if (found.isEmpty()) {
      world.coverage.add(Coverage.Situation.CHILD_REFUSED_BY_LEDGER);
      assertTrue(
          command.content().readSpec().after().tasks().stream()
              .anyMatch(it -> tasks.mayBeUnknown(it) || isRefusedSibling(parent, it)),
          () -> parent + " lacks its child " + command.name());
      return;
    }
    ModelTask child = tasks.accept(found.get().id(), withSiblings(parent, command, found.get()));
    child.askedFor = command.content().readSpec().after().tasks();
    String wanted = plainId(parent, command);
    assertTrue(child.id.startsWith(wanted), () -> child + " is no child of " + parent);
    world.coverage.addIf(!child.id.equals(wanted), Coverage.Situation.CHILD_WITH_SUFFIX);
    child.parent = parent;
    parent.children.add(child);
    parent.generation.children.put(command.name(), child);
    tasks.checkDiskShare(child);
    if (command.notification().isPresent()) {
      String id = child.id + ":" + Plan.NOTIFY;
      Optional<TaskRecord> notification = findNew(command.notification().get());
      notification.ifPresent(it -> tasks.accept(id, it.content()));
      assertTrue(model.find(id).isPresent(), () -> child + " has no notification");
    }
  }

  /** Returns the id that a child has if no other task has that id. */
  private static String plainId(ModelTask parent, StepCommand command) {
    return parent.id + command.name().substring(command.name().indexOf(':'));
  }

  private static boolean isRefusedSibling(ModelTask parent, String id) {
    String name = id.replace(parent.id + ":", "child:");
    return parent.generation.stored.containsKey(StepNames.START + name)
        && !parent.generation.children.containsKey(name);
  }

  /** Returns the content of a child, which must wait for the siblings of its own generation. */
  private TaskContent withSiblings(
      ModelTask parent, StepCommand.StartChild command, TaskRecord found) {
    List<String> asked = command.content().readSpec().after().tasks();
    List<String> after = found.content().readSpec().after().tasks();
    for (int i = 0; i < asked.size(); i++) {
      String name = asked.get(i).replace(parent.id + ":", "child:");
      ModelTask sibling = parent.generation.children.get(name);
      if (sibling != null && ledger.isAtLevel2()) {
        assertEquals(sibling.id, after.get(i), "the sibling of " + found.id());
        world.coverage.addIf(
            !sibling.id.equals(asked.get(i)), Coverage.Situation.SIBLING_WITH_SUFFIX);
      }
    }
    return asked.equals(after) ? command.content() : found.content();
  }

  private Optional<TaskRecord> findNew(TaskContent content) {
    int plan = Plan.numberIn(content.payload());
    return listed.stream().filter(it -> Plan.numberIn(it.content().payload()) == plan).findFirst();
  }

  void suspended(ModelTask task, Wait wait) {
    task.hasWaited = true;
    task.awaits = wait.entries();
    if (wait.step().equals("room:")) {
      world.coverage.add(Coverage.Situation.CHILD_WITHOUT_ROOM);
      assertTrue(
          world.scenario.has(Feature.SMALL_DISK) || world.scenario.hasFewLines(),
          () -> task + " waits for room");
      List<StepCommand> reported = task.award.report.commands();
      TaskChecks.checkStored(task, reported.stream().filter(WorkflowChecks::isStep).toList());
    } else {
      assertEquals(tasks.takeReport(task, Outcome.SUSPENDED), wait.toBytes());
    }
  }

  private static boolean isStep(StepCommand command) {
    return command instanceof StepCommand.Store && !command.name().contains(":");
  }

  /** Marks the children that must be cancelled with a stopped task. */
  void ended(ModelTask task) {
    if (task.isStopped()) {
      List<ModelTask> open = task.children.stream().filter(ModelTask::isOpen).toList();
      open.forEach(child -> child.isAbandoned = !child.plan.isDetached);
      world.coverage.addIf(
          open.stream().anyMatch(it -> it.plan.isDetached),
          Coverage.Situation.DETACHED_CHILD_OF_STOPPED_PARENT);
      world.coverage.addIf(
          open.size() > 2 * world.scenario.bounds().lot() + 2, Coverage.Situation.CHILDREN_IN_LOTS);
    } else {
      long successors =
          model.open.stream().filter(it -> it.spec.after().tasks().contains(task.id)).count();
      world.coverage.addIf(
          successors > 2 * world.scenario.bounds().lot() + 2,
          Coverage.Situation.SUCCESSORS_IN_LOTS);
    }
  }

  void continued(ModelTask task, Continuation next) {
    Map<String, Integer> taken = new HashMap<>(task.generation.signalsTaken);
    for (String entry : next.lastTaken()) {
      String[] parts = entry.split(":", -1);
      taken.merge(parts[1], parts.length == 2 ? 1 : Integer.parseInt(parts[2]), Integer::sum);
    }
    task.generation = new ModelTask.Generation(task.generation.number + 1, taken);
    task.children.removeIf(child -> !child.isOpen());
    task.failures = 0;
    task.losses = 0;
    task.retryAt = 0;
  }

  // ---- signals

  void signalled(ModelTask task, Step signal, Optional<String> id, Verdict verdict) {
    String name = signal.name().substring(StepNames.SIGNAL.length());
    Optional<ModelTask.Signal> same =
        task.signals.stream()
            .filter(it -> it.name().equals(name))
            .filter(
                it ->
                    id.isPresent()
                        ? it.id().equals(id)
                        : it.number() == task.signalsTaken(name) + 1)
            .reduce((earlier, later) -> later);
    if (verdict == Verdict.EXISTS || verdict == Verdict.CONFLICT) {
      world.coverage.add(Coverage.Situation.REPEATED_SIGNAL);
      assertEquals(verdict == Verdict.EXISTS, same.orElseThrow().value().equals(signal.result()));
      return;
    }
    assertTrue(
        same.isEmpty() || mayBeForgotten(task, same.get()),
        () -> task + " gets " + same + " twice");
    if (verdict == Verdict.DONE) {
      task.signals.add(
          new ModelTask.Signal(name, id, task.countSignals(name) + 1, signal.result()));
    } else {
      world.coverage.add(Coverage.Situation.FULL_SIGNALS);
      assertEquals(Verdict.TOO_MANY, verdict);
      LedgerBounds bounds = world.scenario.bounds();
      int bytes = task.signals.stream().mapToInt(it -> 50 + it.value().length()).sum();
      assertTrue(
          2 * task.signals.size() + 2 > bounds.historyEntries()
              || bytes + 50 + signal.bytes() > bounds.historyBytes(),
          () -> task + " has room for a signal that is refused");
    }
  }

  /** Returns whether an earlier generation has taken a signal, and too many others since. */
  private boolean mayBeForgotten(ModelTask task, ModelTask.Signal signal) {
    int later = task.signals.size() - 1 - task.signals.indexOf(signal);
    return signal.number() <= task.signalsTaken(signal.name())
        && later >= world.scenario.bounds().historyEntries() / ENTRIES_PER_KEPT_ID;
  }
}
