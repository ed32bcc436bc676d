package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the lists and the counts of one ledger to the {@link Model}. */
final class ListChecks {
  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;

  ListChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
  }

  /** Returns the phase of a task; {@link Phase#RUNNING} stands for both phases of a held task. */
  static Phase phaseOf(ModelTask task) {
    if (task.isOpen()) {
      return task.isHeld ? Phase.RUNNING : Phase.QUEUED;
    }
    return Phase.valueOf(task.end.status.name());
  }

  private boolean isKept(ModelTask task) {
    return !ledger.checks.retentions.mayBeGone(task);
  }

  /**
   * Checks a group. It counts ended tasks that are gone, too, until the ledger has dropped them
   * all. A restore gives these counts to the first ledger.
   */
  void checkGroup(String name, TaskGroup group) {
    assertEquals(ledger.openTasks().filter(it -> it.isIn(name)).count(), group.open(), name);
    Map<Status, Integer> shown =
        Map.of(
            Status.COMPLETED, group.completed(),
            Status.FAILED, group.failed(),
            Status.CANCELLED, group.cancelled(),
            Status.EXPIRED, group.expired());
    boolean isRestored = !ledger.log.firstRows().isEmpty();
    for (Status end : Status.values()) {
      List<ModelTask> ended =
          model.all.stream()
              .filter(it -> it.isIn(name) && !it.isOpen() && it.end.status == end)
              .toList();
      long own =
          ended.stream()
              .filter(it ->
                  ledger.id.keeps(it.id) && (!isRestored || (isKept(it) && !it.hasOwnRetention)))
              .count();
      long least = ledger.checks.idleGroups.contains(name) ? 0 : own;
      long most = isRestored ? ended.size() : own;
      long again =
          model.all.stream()
              .filter(it -> it.isIn(name) && it.endings.size() > (it.isOpen() ? 0 : 1))
              .count();
      assertTrue(
          shown.get(end) >= least
              && shown.get(end) <= most + (world.scenario.has(Feature.REPAIRS) ? again : 0),
          () -> "%s is %s, but has %d to %d that are %s".formatted(name, group, least, most, end));
    }
  }

  void checkCounts(Answer.Counted answer) {
    Map<String, Long> least = new TreeMap<>();
    Map<String, Long> most = new TreeMap<>();
    Map<String, Long> shown = new TreeMap<>();
    ledger.tasks().forEach(it -> most.merge(it.kind + " " + phaseOf(it), 1L, Long::sum));
    ledger
        .tasks()
        .filter(this::isKept)
        .forEach(it -> least.merge(it.kind + " " + phaseOf(it), 1L, Long::sum));
    for (Answer.KindCounts kind : answer.kinds()) {
      shown.put(kind.kind() + " " + Phase.QUEUED, kind.counts().get(Counter.WAITING));
      shown.put(kind.kind() + " " + Phase.RUNNING, kind.counts().get(Counter.HELD));
      Stream.of(Status.values())
          .forEach(it -> shown.put(kind.kind() + " " + it, kind.counts().get(Counter.of(it))));
    }
    for (String what : Stream.concat(most.keySet().stream(), shown.keySet().stream()).toList()) {
      long count = shown.getOrDefault(what, 0L);
      assertTrue(
          count >= least.getOrDefault(what, 0L) && count <= most.getOrDefault(what, 0L),
          () -> "%s: the counts are %s, not from %s to %s".formatted(what, shown, least, most));
    }
  }

  void checkBacklogs(String prefix, Answer.Backlogs answer) {
    assertEquals(
        world
            .keys
            .blockers()
            .map(it -> it.id)
            .filter(id -> id.startsWith(prefix))
            .filter(ledger.id::keeps)
            .collect(Collectors.toSet()),
        Set.copyOf(answer.blockers()));
    assertEquals(answer.blockers().size(), answer.blockedKeys());
    Map<String, Long> expected = new TreeMap<>();
    ledger
        .openTasks()
        .forEach(task ->
            task.spec
                .tenant()
                .filter(it -> it.name().startsWith(prefix))
                .ifPresent(it -> expected.merge(task.kind + " " + it.name(), 1L, Long::sum)));
    Map<String, Long> shown = new TreeMap<>();
    answer.tenants().forEach(it -> shown.put(it.kind() + " " + it.tenant(), it.tasks()));
    assertEquals(expected, shown, "the open tasks of the tenants");
  }

  // ---- lists

  void checkList(Call call, Answer.Listed answer) {
    List<String> shown = answer.tasks().stream().map(it -> it.record().id()).toList();
    if (call instanceof WorkerCall.ListHeld it) {
      Stream<ModelTask> held =
          ledger
              .tasks()
              .filter(task ->
                  task.isHeld && it.sessions().contains(task.award.worker.session().orElse("")));
      assertEquals(held.map(task -> task.id).collect(Collectors.toSet()), Set.copyOf(shown));
    } else if (call instanceof ListCall.ListTasks it && !answer.isCut()) {
      checkSelection(it.filter(), Map.of(), shown);
    } else if (call instanceof ListCall.FindTasks it && !answer.isCut()) {
      checkSelection(it.filter(), it.tags(), shown);
      world.coverage.addIf(
          it.tags().size() > 1 && !shown.isEmpty(), Situation.LIST_BY_SEVERAL_TAGS);
      for (Answer.TaskView view : answer.tasks()) {
        assertEquals(
            it.withState() ? model.find(view.record().id()).orElseThrow().state : Bytes.EMPTY,
            view.record()
                .history()
                .find(EntryKind.STATE)
                .map(HistoryEntry::result)
                .orElse(Bytes.EMPTY),
            () -> "the state of " + view.record().id());
      }
    }
  }

  private void checkSelection(
      ListCall.Filter filter, Map<String, String> tags, List<String> shown) {
    // Only the ledger knows which of the other ended tasks it still keeps.
    List<String> expected =
        ledger
            .tasks()
            .filter(task -> isKept(task) || shown.contains(task.id))
            .filter(
                task -> matches(filter, task) && task.tags.entrySet().containsAll(tags.entrySet()))
            .sorted(order(filter))
            .limit(filter.limit())
            .map(task -> task.id)
            .toList();
    assertEquals(expected, shown, () -> filter + " " + tags);
  }

  private static boolean matches(ListCall.Filter filter, ModelTask task) {
    boolean isInRange =
        filter
            .byTime()
            .map(it ->
                it.kind().orElse(task.kind).equals(task.kind)
                    && task.submittedAt >= it.since()
                    && task.submittedAt < it.until())
            .orElse(task.id.compareTo(filter.after().orElse("")) > 0);
    return isInRange
        && task.id.startsWith(filter.idPrefix())
        && filter.phase().orElse(phaseOf(task)) == phaseOf(task)
        && filter.group().map(task::isIn).orElse(true);
  }

  private static Comparator<ModelTask> order(ListCall.Filter filter) {
    Comparator<ModelTask> byId = Comparator.comparing(it -> it.id);
    Comparator<ModelTask> byTime =
        Comparator.<ModelTask>comparingLong(it -> it.submittedAt).thenComparing(byId);
    return filter.byTime().map(it -> it.newestFirst() ? byTime.reversed() : byTime).orElse(byId);
  }
}
