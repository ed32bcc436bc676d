package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.SharedValue;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Follows the histories, children and clean-ups of one ledger in the {@link Model}. The ledger
 * chooses the ids of the tasks that it submits itself, so this class looks them up after the entry,
 * as a caller would in a list.
 */
final class WorkflowChecks {
  private static final Pattern CLEANUP = Pattern.compile("(.+):cleanup(\\.\\d+)?");

  private static final int MAX_TAGS = 16;

  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;
  private final TaskChecks tasks;
  private final ProxyChecks proxies;

  /** The open and the failed tasks after the entry. */
  private final List<TaskRecord> listed = new ArrayList<>();

  WorkflowChecks(World world, SimulatedLedger ledger, TaskChecks tasks, ProxyChecks proxies) {
    this.proxies = proxies;
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
    this.tasks = tasks;
  }

  void beginEntry() {
    listed.clear();
    ledger.forEachTask(listed::add);
  }

  /**
   * Checks that the ledger has the tasks of the model, and no others but those that it has started.
   */
  void endEntry() {
    listed.forEach(proxies::noteChildOf);
    int open = 0;
    for (TaskRecord found : listed) {
      ModelTask task =
          model
              .find(found.id())
              .filter(it -> it.isOpen() || it.isFailed())
              .or(() -> proxies.acceptChild(found))
              .or(() -> acceptNotification(found))
              .orElseGet(() -> acceptCleanup(found));
      assertTrue(
          task.isOpen() == found.isOpen() && task.isHeld == found.isHeld(),
          () -> task + " is stored as " + found);
      open += found.isOpen() ? 1 : 0;
      // The cancel of a parent marks its failed children in lots.

      assertTrue(
          found.history().has("handled:")
              ? task.isHandled || task.isOrphan || task.mayBeHandled
              : !task.isHandled,
          () -> task + " has the wrong mark");
      world.coverage.addIf(task.isHandled, Coverage.Situation.HANDLED_FAILURE);
      if (world.scenario.level2At() == 0
          && task.isOpen()
          && task.endings.isEmpty()
          && !task.isCopy
          && task.cleansUpAfter == null) {
        checkCopies(task, found);
      }
      if (world.scenario.has(Feature.TAGS)) {
        assertEquals(task.tags, found.content().readTags().all(), task::toString);
      }
    }
    assertEquals(ledger.openTasks().count(), open, "the number of open tasks");
  }

  /** Checks that a successor has no copy of its own of a large result. */
  private void checkCopies(ModelTask task, TaskRecord found) {
    int most = Math.max(SharedValue.MIN_BYTES, world.scenario.bounds().copiedBytes());
    for (String other : task.spec.after().tasks()) {
      int bytes =
          found
              .history()
              .find(EntryKind.AFTER.entry(other))
              .map(it -> it.result().length())
              .orElse(0);
      boolean isReference =
          found
              .history()
              .find(EntryKind.AFTER.entry(other))
              .filter(it -> LargeValue.referredBy(it.result()).isPresent())
              .isPresent();
      assertTrue(
          bytes <= most || isReference, () -> task + " has a copy of the result of " + other);
    }
  }

  /** Accepts the notification of a task that has run again after an end. */
  private Optional<ModelTask> acceptNotification(TaskRecord found) {
    String id = found.id().replaceFirst(":" + Plan.NOTIFY + "(\\.\\d+)?$", "");
    if (id.equals(found.id())) {
      return Optional.empty();
    }
    assertTrue(
        ledger.isAtLevel3() && !model.latest(id).orElseThrow().endings.isEmpty(),
        () -> "nobody has asked for " + found);
    world.coverage.add(Situation.REPEATED_NOTIFICATION);
    return Optional.of(tasks.accept(found.id(), found.content()));
  }

  private ModelTask acceptCleanup(TaskRecord found) {
    Matcher name = CLEANUP.matcher(found.id());
    assertTrue(name.matches(), () -> "nobody has submitted " + found);
    Plan plan = world.plans.of(found.content().payload()).orElseThrow();
    ModelTask stopped =
        model.withId(name.group(1)).stream()
            .filter(it -> it.isStopped() && it.plan == plan)
            // Level 1 does not recognize a clean-up with omitted previews.
            .filter(it -> it.cleansUpAfter == null || !ledger.isAtLevel2())
            .reduce((earlier, later) -> later)
            .orElseGet(() -> fail(found.id() + " cleans up after no stopped task"));
    assertFalse(
        stopped.hasCleanup && !tasks.mayBeUnknown(found.id()),
        () -> stopped + " has two clean-ups");
    assertFalse(stopped.restsOnOriginal, () -> stopped + " undoes the work of its original");
    ModelTask cleanup = tasks.accept(found.id(), found.content());
    cleanup.cleansUpAfter = stopped;
    assertEquals(stopped.tags, cleanup.tags, "the tags of a clean-up");
    assertEquals(stopped.spec.headers(), cleanup.spec.headers(), "the headers of a clean-up");
    assertEquals(stopped.generation.payload, cleanup.generation.payload);
    world.keys.handOver(stopped, cleanup);
    // The late report of a first step may come before the cancel, or lead to an empty history.
    if (!stopped.hasCleanup
        && stopped.cleansUpAfter == null
        && (stopped.hasBegunWithSteps() || found.history().has(EntryKind.BEGUN))) {
      cleanup.generation = stopped.generation.copy();
      cleanup.received.addAll(stopped.received);
      cleanup.state = stopped.state;
    }
    cleanup.generation.work = stopped.generation.work;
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
              && !task.restsOnOriginal
              && !task.hasCleanup,
          () -> task + " has got no clean-up");
    }
  }

  // ---- commands

  void carryOut(ModelTask task, StepCommand command) {
    world.coverage.add(command.getClass());
    ModelTask.Generation history = task.generation;
    Bytes value = ModelTask.storedValueOf(command);
    if (Handler.isNote(command)) {
      noted(task, command.name(), value);
    } else if (EntryKind.STATE.matches(command.name())) {
      task.state = value;
      task.published.add(value);
    } else if (history.stored.putIfAbsent(command.entry(), value) == null) {
      history.bytes += tasks.roomFor(command);
      history.hasLastReport |=
          task.award.report != null && task.award.report.outcome() == Outcome.SUCCESS;
      checkLargeValues(task, value);
      followStream(task, command);
      if (ledger.isAtLevel2() && !EntryKind.BEGUN.matches(command.name())) {
        task.losses = 0;
        Optional.ofNullable(history.children.get(command.name().replace("failed:", "")))
            .filter(child -> child.parent == task && (child.isOpen() || child.isFailed()))
            .ifPresent(child -> child.isHandled = true);
      }
      if (command instanceof StepCommand.StartTimer it) {
        history.timers.put(it.name(), ledger.checks.stamp.steady() + it.millis());
      } else if (command instanceof StepCommand.StartChild it) {
        start(task, it);
      } else if (command instanceof StepCommand.RefuseChild it && !ledger.isAtLevel2()) {
        model
            .find(plainId(task, it))
            .filter(earlier -> earlier.parent != null && earlier.parent.id.equals(task.id))
            .ifPresent(earlier -> history.namesakes.put(it.name(), earlier));
      }
    }
  }

  /** Follows a command that adds no entry of the handler. */
  private void noted(ModelTask task, String name, Bytes value) {
    world.coverage.add(Coverage.Situation.NOTE);
    String last = name.substring(name.lastIndexOf(':') + 1);
    if (name.startsWith("note:chunk:")) {
      world.coverage.addIf(
          !task.stream.emit(last, task.award.token, value), Situation.REPEATED_CHUNK);
    } else if (name.startsWith("note:tag:")) {
      task.tags.put(last, value.asUtf8());
      assertTrue(task.tags.size() <= MAX_TAGS, () -> task + " has too many tags");
    } else if (name.equals("note:key")) {
      task.award.nextKeyState = Optional.of(value);
    } else if (name.equals("note:counts")) {
      // The parent of a child hears of its cancel, and may undo what it has done before.
      task.award.hasStateThatCounts = value.isEmpty() || !world.keys.owesAnswer(task);
    }
  }

  private void checkLargeValues(ModelTask task, Bytes added) {
    world.values.used(added);
    if (world.values.largeBytes(added) > 0) {
      int bytes = task.generation.stored.values().stream().mapToInt(world.values::largeBytes).sum();
      assertTrue(
          bytes <= world.scenario.bounds().largeBytes(), () -> task + " has too many large steps");
    }
  }

  /** The result of a step ends its text, and a retry withdraws that text. */
  private static void followStream(ModelTask task, StepCommand command) {
    String name = command.name();
    if (name.startsWith("retry:")) {
      task.stream.keepOnly(name.split(":", 3)[1], 0);
    } else if (name.startsWith("reply:")) {
      ModelTask.Signal request = task.generation.signalEntries().get(name.split(":", 2)[1]);
      task.stream.replies.add(
          new ModelStream.Reply(request, ((StepCommand.Store) command).value()));
    } else {
      task.stream.finish(name, task.award.token);
    }
  }

  private void start(ModelTask parent, StepCommand.StartChild command) {
    Optional<TaskRecord> found = findNew(parent, command.content());
    TaskSpec asked = command.content().readSpec();
    Map<String, String> tags = new TreeMap<>(parent.tags);
    tags.putAll(asked.tags().all());
    Map<String, String> headers = new TreeMap<>(parent.spec.headers().all());
    headers.putAll(asked.headers().all());
    String text = String.join("", headers.keySet()) + String.join("", headers.values());
    boolean hasExcess = headers.size() > 16 || text.getBytes(StandardCharsets.UTF_8).length > 8_192;
    world.coverage.addIf(hasExcess, Situation.CHILD_WITH_TOO_MANY_HEADERS);
    boolean isImpossible =
        tags.size() > MAX_TAGS || hasExcess || proxies.isImpossible(parent, command);
    world.coverage.addIf(tags.size() > MAX_TAGS, Situation.CHILD_WITH_TOO_MANY_TAGS);
    if (found.isEmpty()) {
      world.coverage.add(Coverage.Situation.CHILD_REFUSED_BY_LEDGER);
      assertTrue(
          isImpossible
              || asked.after().tasks().stream()
                  .anyMatch(it ->
                      tasks.mayBeUnknown(meantBy(parent, it)) || isRefusedSibling(parent, it)),
          () -> parent + " lacks its child " + command.name());
      return;
    }
    assertFalse(isImpossible, () -> parent + " has the impossible child " + command.name());
    ModelTask child = tasks.accept(found.get().id(), found.get().content());
    TaskSpec spec = child.spec.queueing().called().orElse(child.spec);
    assertEquals(asked.serial().isPresent(), child.isProxy(), child::toString);
    assertEquals(tags, spec.tags().all(), "the tags of a child");
    assertEquals(headers, spec.headers().all(), "the headers of a child");
    assertEquals(asked.tenant().or(parent.spec::tenant), spec.tenant(), "the tenant of a child");
    child.askedFor = asked.after().tasks();
    checkSiblings(parent, child);
    adopt(parent, command, child);
    if (!child.isProxy()) {
      tasks.checkDiskShare(child);
    }
    if (command.notification().isPresent()) {
      String id = child.id + ":" + Plan.NOTIFY;
      Optional<TaskRecord> notification = findNew(parent, command.notification().get());
      notification.ifPresent(it -> tasks.accept(id, it.content()));
      assertTrue(model.find(id).isPresent(), () -> child + " has no notification");
    }
  }

  private void adopt(ModelTask parent, StepCommand command, ModelTask child) {
    String wanted = plainId(parent, command);
    assertTrue(child.id.startsWith(wanted), () -> child + " is no child of " + parent);
    world.coverage.addIf(!child.id.equals(wanted), Coverage.Situation.CHILD_WITH_SUFFIX);
    child.parent = parent;
    parent.children.add(child);
    parent.generation.children.put(command.name(), child);
  }

  /** Returns the id that a child has if no other task has that id. */
  private static String plainId(ModelTask parent, StepCommand command) {
    return parent.id + command.name().substring(command.name().indexOf(':'));
  }

  /** Returns the true id of a child's predecessor, which may be a sibling with a suffix. */
  private String meantBy(ModelTask parent, String asked) {
    ModelTask sibling = parent.generation.children.get(asked.replace(parent.id + ":", "child:"));
    return sibling != null && ledger.isAtLevel2() ? sibling.id : asked;
  }

  private static boolean isRefusedSibling(ModelTask parent, String id) {
    String name = id.replace(parent.id + ":", "child:");
    return parent.generation.stored.containsKey(EntryKind.START.entry(name))
        && !parent.generation.children.containsKey(name);
  }

  /** Checks that a child waits for the siblings of its own generation. */
  private void checkSiblings(ModelTask parent, ModelTask child) {
    for (int i = 0; i < child.askedFor.size(); i++) {
      String asked = child.askedFor.get(i);
      ModelTask sibling = parent.generation.children.get(asked.replace(parent.id + ":", "child:"));
      boolean isSibling = sibling != null && ledger.isAtLevel2();
      if (isSibling || !asked.startsWith(parent.id + ":")) {
        assertEquals(
            isSibling ? sibling.id : asked, child.spec.after().tasks().get(i), child::toString);
      }
      world.coverage.addIf(isSibling && !sibling.id.equals(asked), Situation.SIBLING_WITH_SUFFIX);
    }
  }

  private Optional<TaskRecord> findNew(ModelTask parent, TaskContent content) {
    return listed.stream()
        .filter(it ->
            it.id().startsWith(parent.id + ":") && it.content().payload().equals(content.payload()))
        .findFirst();
  }

  void suspended(ModelTask task, Wait wait) {
    task.generation.hasWaited = true;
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
      model.all.stream()
          .filter(it -> it.parent == task)
          .forEach(it -> it.isOrphan |= !it.plan.isDetached);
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
    ModelTask.Generation old = task.generation;
    task.generation = new ModelTask.Generation(old.number + 1, next.payload());
    task.generation.signals.addAll(old.signals);
    for (String entry : next.lastTaken()) {
      String[] parts = entry.split(":", -1);
      int count = parts.length == 2 ? 1 : Integer.parseInt(parts[2]);
      old.signalsNamed(parts[1]).subList(0, count).forEach(task.generation.signals::remove);
    }
    world.coverage.addIf(
        !next.lastTaken().isEmpty() && !task.generation.signals.isEmpty(),
        Situation.SIGNAL_OVER_CONTINUATION);
    world.values.used(next.payload());
    task.stream.startAfresh(task.award.token, ledger.hasRulesOf05(task));
    task.hasStartedAfresh = true;
    task.restsOnOriginal = false;
    if (ledger.isAtLevel3()) {
      task.settledTags.putAll(task.tags);
    }
    task.children.removeIf(child -> !child.isOpen());
    task.failures = 0;
    task.losses = 0;
    task.retryAt = 0;
    if (old.signals.stream()
        .anyMatch(it -> task.first.contains(it) && !task.generation.signals.contains(it))) {
      task.first.clear();
    }
  }
}
