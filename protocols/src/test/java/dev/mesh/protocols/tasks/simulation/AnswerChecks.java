package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Call.Phase;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the answers of one ledger to the {@link Model}, at the moment at which its leader sends
 * them.
 */
final class AnswerChecks {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;

  AnswerChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
  }

  void check(Call call, Answer answer) {
    world.coverage.add(answer.getClass());
    if (answer instanceof Answer.Found it) {
      checkFound(call, it.task().record());
    } else if (answer instanceof Answer.Taken && call instanceof Call.Submit it) {
      assertEquals(it.content(), model.find(it.id()).orElseThrow().content);
    } else if (answer instanceof Answer.Refused it) {
      checkRefusal(call, it);
    } else if (answer instanceof Answer.History && call instanceof Call.ReadSteps it) {
      assertTrue(model.find(it.id()).orElseThrow().accepts(it.token()), "a stale run reads steps");
    } else if (answer instanceof Answer.Paused it) {
      assertEquals(List.copyOf(ledger.checks.paused.keySet()), it.kinds());
    } else if (answer instanceof Answer.FoundGroup it) {
      checkGroup(
          call instanceof Call.GetGroup get ? get.group() : ((Call.CancelGroup) call).group(),
          it.group());
    } else if (answer instanceof Answer.Groups it) {
      it.groups().forEach(this::checkGroup);
    } else if (answer instanceof Answer.Counted it) {
      checkCounts(it);
    } else if (answer instanceof Answer.Listed it) {
      checkList(call, it);
    } else if (answer instanceof Answer.Ready it) {
      it.ready()
          .forEach(
              task -> assertEquals(Phase.QUEUED, phaseOf(model.find(task.id()).orElseThrow())));
      it.held().forEach(task -> assertTrue(model.find(task.id()).orElseThrow().isHeld));
    }
  }

  private Stream<ModelTask> tasks() {
    return model.all.stream().filter(it -> ledger.id.keeps(it.id));
  }

  /** Returns the phase of a task; {@link Phase#RUNNING} stands for both phases of a held task. */
  private static Phase phaseOf(ModelTask task) {
    if (task.isOpen()) {
      return task.isHeld ? Phase.RUNNING : Phase.QUEUED;
    }
    return Phase.valueOf(task.end.status.name());
  }

  private void checkFound(Call call, TaskRecord found) {
    if (call instanceof Call.Get && found.content().payload().isEmpty() && isStandIn(found)) {
      return;
    }
    ModelTask task = model.find(found.id()).orElseThrow();
    if (call instanceof Call.Signal it && !it.id().equals(found.id())) {
      world.coverage.add(Coverage.Situation.SIGNAL_TO_CLEANUP);
      assertEquals(it.id(), task.cleansUpAfter.id);
    }
    if (found.isOpen()) {
      assertTrue(
          task.isOpen() && task.isHeld == found.isHeld(), () -> task + " is shown as " + found);
      assertEquals(
          task.award == null ? 0 : task.award.token,
          found.award().map(it -> it.token()).orElse(0L));
      assertEquals(
          task.state, found.steps().find(StepNames.STATE).map(Step::result).orElse(Bytes.EMPTY));
      assertFalse(
          call instanceof Call.Cancel && task.endings.isEmpty(),
          () -> task + " outlives its cancel");
    } else {
      End end = found.end().orElseThrow();
      assertTrue(
          model
              .endingsSince(task.id, ledger.checks.entryBeganAt)
              .anyMatch(it -> it.status == end.status() && it.output.equals(end.output())),
          () -> task + " is shown as " + found);
    }
    if (call instanceof Call.Signal it && model.endingsSince(task.id, 0).findAny().isEmpty()) {
      assertTrue(
          task.signals.stream().anyMatch(signal -> signal.value().equals(it.value())),
          () -> task + " lacks an acknowledged signal");
    }
    if (!found.isOpen() && !found.hasFailed()) {
      checkPreviews(task, found.steps().finished());
      checkUntaken(task, found);
    }
  }

  /** Returns whether an answer stands for a clean-up that a stopped task does not have. */
  private boolean isStandIn(TaskRecord found) {
    Optional<ModelTask> stopped =
        model.find(found.id().replaceFirst(":cleanup$", "")).filter(ModelTask::isStopped);
    if (stopped.isEmpty() || ledger.knows(found.id())) {
      return false;
    }
    assertFalse(
        stopped.get().hasCleanup && !world.scenario.has(Feature.SHORT_RETENTION),
        () -> found.id() + " is hidden");
    world.coverage.addIf(!found.isOpen(), Coverage.Situation.CLEANUP_NOT_NEEDED);
    return true;
  }

  /** Checks the count of the signals that no handler takes. */
  private void checkUntaken(ModelTask task, TaskRecord found) {
    if (world.scenario.level2At() == 0 && !task.isOpen() && !found.steps().has(StepNames.OMITTED)) {
      int sent = task.countSignals("unread");
      world.coverage.addIf(sent > 0, Coverage.Situation.UNTAKEN_SIGNAL);
      assertEquals(sent > 0, found.steps().has("untaken:unread"), () -> task + " shows " + found);
    }
  }

  private void checkPreviews(ModelTask task, List<Step> previews) {
    assertTrue(
        previews.size() <= world.scenario.bounds().previews(), () -> task + " shows " + previews);
    for (Step preview : previews) {
      Bytes stored = task.generation.stored.getOrDefault(preview.name(), Bytes.EMPTY);
      world.coverage.addIf(
          preview.name().equals(StepNames.OMITTED), Coverage.Situation.OMITTED_PREVIEWS);
      world.coverage.addIf(
          preview.result().length() < stored.length(), Coverage.Situation.CUT_PREVIEW);
    }
  }

  private void checkRefusal(Call call, Answer.Refused refusal) {
    world.coverage.add(refusal.reason());
    if (refusal.reason() == Reason.FULL) {
      boolean isByLines = refusal.message().contains("combinations");
      world.coverage.add(
          isByLines ? Coverage.Situation.TOO_MANY_LINES : Coverage.Situation.FULL_DISK_SHARE);
      assertTrue(
          isByLines ? world.scenario.hasFewLines() : world.scenario.has(Feature.SMALL_DISK),
          refusal::message);
    } else if (refusal.reason() == Reason.NOT_FOUND && call instanceof Call.GetGroup it) {
      checkGroup(it.group(), TaskGroup.EMPTY);
    } else if (refusal.reason() == Reason.NOT_FOUND || refusal.reason() == Reason.GONE) {
      Optional<ModelTask> task = Callers.idIn(call).flatMap(model::find);
      world.coverage.addIf(task.isPresent(), Coverage.Situation.DROPPED_TASK);
      assertTrue(
          task.map(
                  it ->
                      !it.isOpen() && !it.isFailed() && world.scenario.has(Feature.SHORT_RETENTION))
              .orElse(refusal.reason() == Reason.NOT_FOUND),
          () -> task + " is lost: " + refusal);
    }
  }

  /** Checks a group. The counts of ended tasks begin again when the ledger has dropped them all. */
  private void checkGroup(String name, TaskGroup group) {
    Map<Phase, Integer> counted = new EnumMap<>(Phase.class);
    tasks().filter(it -> it.isIn(name)).forEach(it -> counted.merge(phaseOf(it), 1, Integer::sum));
    int open = counted.getOrDefault(Phase.QUEUED, 0) + counted.getOrDefault(Phase.RUNNING, 0);
    assertEquals(open, group.open(), () -> "the open tasks of group " + name);
    List<Integer> shown =
        List.of(group.completed(), group.failed(), group.cancelled(), group.expired());
    List<Phase> ends = List.of(Phase.COMPLETED, Phase.FAILED, Phase.CANCELLED, Phase.EXPIRED);
    for (int i = 0; i < ends.size(); i++) {
      int most = counted.getOrDefault(ends.get(i), 0);
      int least = ledger.checks.idleGroups.contains(name) ? 0 : most;
      assertTrue(
          shown.get(i) >= least && shown.get(i) <= most,
          () -> name + " is " + group + ", not " + counted);
    }
  }

  private void checkCounts(Answer.Counted answer) {
    Map<String, Long> expected = new TreeMap<>();
    Map<String, Long> shown = new TreeMap<>();
    boolean keepsAll = !world.scenario.has(Feature.SHORT_RETENTION);
    tasks()
        .filter(it -> keepsAll || it.isOpen() || it.isFailed())
        .forEach(it -> expected.merge(it.kind + " " + phaseOf(it), 1L, Long::sum));
    for (Answer.KindCounts kind : answer.kinds()) {
      shown.put(kind.kind() + " " + Phase.QUEUED, kind.counts().get(Counter.WAITING));
      shown.put(kind.kind() + " " + Phase.RUNNING, kind.counts().get(Counter.HELD));
      Stream.of(Status.values())
          .filter(it -> keepsAll || it == Status.FAILED)
          .forEach(it -> shown.put(kind.kind() + " " + it, kind.counts().get(Counter.of(it))));
    }
    shown.values().removeIf(count -> count == 0);
    assertEquals(expected, shown);
  }

  // ---- lists

  private void checkList(Call call, Answer.Listed answer) {
    List<String> shown = answer.tasks().stream().map(it -> it.record().id()).toList();
    if (call instanceof Call.ListHeld it) {
      Stream<ModelTask> held =
          tasks()
              .filter(
                  task ->
                      task.isHeld
                          && it.sessions().contains(task.award.worker.session().orElse("")));
      assertEquals(held.map(task -> task.id).collect(Collectors.toSet()), Set.copyOf(shown));
    } else if (call instanceof Call.ListTasks it && !answer.isCut()) {
      // Only the ledger knows which of the other ended tasks it still keeps.
      boolean keepsAll = !world.scenario.has(Feature.SHORT_RETENTION);
      List<String> expected =
          tasks()
              .filter(task -> keepsAll || task.isOpen() || task.isFailed() || isShown(task, shown))
              .filter(task -> matches(it.filter(), task))
              .sorted(order(it.filter()))
              .limit(it.filter().limit())
              .map(task -> task.id)
              .toList();
      assertEquals(expected, shown, call::toString);
    }
  }

  private boolean isShown(ModelTask task, List<String> shown) {
    return shown.contains(task.id) && model.find(task.id).orElseThrow() == task;
  }

  private static boolean matches(Call.Filter filter, ModelTask task) {
    boolean isInRange =
        filter
            .byTime()
            .map(
                it ->
                    it.kind().orElse(task.kind).equals(task.kind)
                        && task.submittedAt >= it.since()
                        && task.submittedAt < it.until())
            .orElse(task.id.compareTo(filter.after().orElse("")) > 0);
    return isInRange
        && task.id.startsWith(filter.idPrefix())
        && filter.phase().orElse(phaseOf(task)) == phaseOf(task)
        && filter.group().map(task::isIn).orElse(true);
  }

  private static Comparator<ModelTask> order(Call.Filter filter) {
    Comparator<ModelTask> byId = Comparator.comparing(it -> it.id);
    Comparator<ModelTask> byTime =
        Comparator.<ModelTask>comparingLong(it -> it.submittedAt).thenComparing(byId);
    return filter.byTime().map(it -> it.newestFirst() ? byTime.reversed() : byTime).orElse(byId);
  }
}
