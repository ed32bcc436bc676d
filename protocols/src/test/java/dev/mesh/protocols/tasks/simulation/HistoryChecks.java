package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Compares the history that a run begins with to the {@link Model}. */
final class HistoryChecks {
  private final World world;
  private final ModelTask.Award award;
  private final ModelTask task;
  private final Map<String, Bytes> history;

  private HistoryChecks(World world, ModelTask.Award award, Map<String, Bytes> history) {
    this.world = world;
    this.award = award;
    this.task = award.task;
    this.history = history;
  }

  static void check(World world, ModelTask.Award award, Map<String, Bytes> history) {
    award.history = Map.copyOf(history);
    HistoryChecks checks = new HistoryChecks(world, award, history);
    checks.checkSteps();
    checks.checkLateResult();
    if (award.task.cleansUpAfter != null) {
      assertEquals(Bytes.utf8(award.task.cleansUpAfter.id), history.get(EntryKind.CANCEL.entry()));
    } else if (award.task.kind.equals(Plan.NOTIFY)) {
      checks.checkNotification();
    } else {
      checks.checkSignals();
      List<String> after = award.task.spec.after().tasks();
      for (int i = 0; i < after.size(); i++) {
        checks.checkPredecessor(after.get(i), award.task.askedFor.get(i));
      }
      checks.require(award.isRetried == history.containsKey("retried:"), "retried:", "is wrong");
      world.coverage.addIf(award.isRetried, Coverage.Situation.RETRIED_STEPS);
      history.keySet().forEach(checks::checkEvent);
      history.keySet().forEach(checks::checkUnkept);
    }
  }

  private void require(boolean holds, String entry, String what) {
    assertTrue(
        holds,
        () -> "%s, token %d: %s %s in %s".formatted(task, award.token, entry, what, describe()));
  }

  private List<String> describe() {
    return history.entrySet().stream()
        .map(it -> "%s=%.120s".formatted(it.getKey(), it.getValue().asUtf8()))
        .toList();
  }

  static Bytes lateResultOf(ModelTask.Award run) {
    return Bytes.utf8(run.task.id);
  }

  /** Only its own clean-up gets the result of a step that has outlasted a task's cancel. */
  private void checkLateResult() {
    if (history.containsKey("late")) {
      ModelTask stopped = award.task.cleansUpAfter;
      require(
          stopped != null && history.get("late").equals(Bytes.utf8(stopped.id)),
          "late",
          "is the result of another task");
      world.coverage.add(Coverage.Situation.LATE_RESULT);
    }
  }

  private void checkSteps() {
    award.generation.stored.entrySet().stream()
        .limit(award.storedEntries)
        .forEach(step -> {
          Bytes seen = history.get(step.getKey());
          boolean isStart = EntryKind.START.matches(step.getKey());
          require(seen != null, step.getKey(), "is missing");
          require(isStart || seen.equals(step.getValue()), step.getKey(), "has changed");
        });
    require(
        award.state.equals(history.getOrDefault(EntryKind.STATE.entry(), Bytes.EMPTY)),
        "the state",
        "differs");
    int marks = 2; // a task's first wait and its first step may each add one beyond the bound
    require(
        award.generation.hasLastReport
            || award.storedEntries <= world.scenario.bounds().historyEntries() + marks,
        "the history",
        "is too long");
  }

  /** Checks that the history has the signals that no earlier generation has taken, in order. */
  private void checkSignals() {
    int sent = 0;
    int found = 0;
    for (Map.Entry<String, ModelTask.Signal> it : award.generation.signalEntries().entrySet()) {
      if (sent++ < award.signals || history.containsKey(it.getKey())) {
        require(
            it.getValue().value().equals(history.get(it.getKey())),
            it.getKey(),
            "is not " + it.getValue());
        found++;
      }
    }
    long seen = history.keySet().stream().filter(it -> EntryKind.SIGNAL.matches(it)).count();
    require(seen == found, "a signal", "was never sent or is taken");
  }

  private void checkEvent(String entry) {
    if (EntryKind.of(entry).isTimer()) {
      long now = world.ledgerOf(task.id).checks.stamp.steady();
      require(
          award.generation.timers.getOrDefault(entry, Long.MAX_VALUE) <= now, entry, "is early");
    } else if (EntryKind.START.matches(entry) || !entry.contains(":")) {
      require(award.generation.stored.containsKey(entry), entry, "was never stored");
      String name = entry.substring(entry.indexOf(':') + 1);
      if (EntryKind.of(name).isChild()) {
        checkChild(name, award.generation.children.get(name));
      }
    }
  }

  /** A task that has completed must never look like one that has failed. */
  private void checkUnkept(String entry) {
    if (EntryKind.ENDED.matches(entry) && world.scenario.level2At() == 0) {
      String name = EntryKind.ENDED.subjectOf(entry);
      boolean hasCompleted =
          failureOf(name).matches("task '[^']+' (has completed|was no longer kept).*");
      require(hasCompleted == history.containsKey("unkept:" + name), entry, "has the wrong mark");
    }
  }

  private void checkChild(String entry, ModelTask child) {
    if (child == null) {
      boolean isRefused = !history.containsKey(entry) && !failureOf(entry).isEmpty();
      require(isRefused || showsNamesake(entry), entry, "was not refused");
    } else if (failureOf(entry).contains("before an operator ran its parent again")) {
      require(child.plan.isDetached, entry, "is attached");
    } else if (history.containsKey(entry) || !failureOf(entry).isEmpty()) {
      checkOutcome(entry, child.endings, true);
    }
  }

  /**
   * Returns whether a refused child shows the result or the retry of an earlier generation's child
   * with the same id. Release 0.3 has this fault, so a refusal at level 1 must have it, too.
   */
  private boolean showsNamesake(String entry) {
    ModelTask namesake = award.generation.namesakes.get(entry);
    if (namesake == null) {
      return false;
    }
    return namesake.endings.stream()
        .anyMatch(it ->
            history.containsKey(entry)
                ? it.status == Status.COMPLETED && it.output.equals(history.get(entry))
                : it.status == Status.FAILED && it.until < Long.MAX_VALUE);
  }

  private void checkPredecessor(String id, String asked) {
    String entry = EntryKind.AFTER.entry(asked);
    boolean mayBeDropped =
        world.model.withId(id).size() > 1 || !world.ledgerOf(id).keepsResultOf(id);
    boolean isExcused = failureOf(entry).contains("no longer kept") || task.spec.after().anyEnd();
    if (history.containsKey(entry) || !(mayBeDropped && isExcused && !failureOf(entry).isEmpty())) {
      List<ModelTask.Ending> endings = world.model.endingsSince(id, task.acceptedAt).toList();
      checkOutcome(entry, endings, task.spec.after().anyEnd());
    }
  }

  /** Checks that an entry has the result of another task, or a true reason why it has none. */
  private void checkOutcome(String entry, List<ModelTask.Ending> endings, boolean mayHaveFailed) {
    List<Bytes> results =
        endings.stream().filter(it -> it.status == Status.COMPLETED).map(it -> it.output).toList();
    String failure = failureOf(entry);
    if (history.containsKey(entry)) {
      require(results.contains(history.get(entry)), entry, "is not the result");
    } else if (failure.contains("has completed")) {
      world.coverage.add(Coverage.Situation.RESULT_WITHOUT_ROOM);
      require(results.stream().anyMatch(this::mayLackRoom), entry, "had room");
    } else {
      require(!failure.isEmpty(), entry, "is missing");
      require(mayHaveFailed && results.size() < endings.size(), entry, "has not failed");
    }
  }

  private boolean mayLackRoom(Bytes result) {
    LedgerBounds bounds = world.scenario.bounds();
    int used =
        history.entrySet().stream().mapToInt(it -> 100 + roomFor(it.getKey(), it.getValue())).sum();
    long ofLedger =
        history.keySet().stream().filter(it -> !award.generation.stored.containsKey(it)).count();
    return used + world.scenario.roomFor(result) > bounds.historyBytes()
        || ofLedger > bounds.historyEntries()
        || (world.scenario.hasFewLargeBytes() && world.values.largeBytes(result) > 0)
        || (world.scenario.has(Feature.SMALL_DISK) && result.length() > bounds.copiedBytes());
  }

  private int roomFor(String entry, Bytes value) {
    return entry.matches("(run|child|after):.*") ? world.scenario.roomFor(value) : value.length();
  }

  private String failureOf(String entry) {
    return history.getOrDefault(EntryKind.ENDED.entry(entry), Bytes.EMPTY).asUtf8();
  }

  private void checkNotification() {
    String id = task.spec.after().tasks().get(0);
    String report = history.getOrDefault("body", Bytes.EMPTY).asUtf8().toUpperCase(Locale.ROOT);
    world.coverage.add(Coverage.Situation.NOTIFICATION);
    // The report is the first step of a notification, so a repair lets the handler make it again.
    require(
        (report.isEmpty() && award.generation.isRepaired)
            || world
                .model
                .endingsSince(id, task.acceptedAt)
                .anyMatch(it -> report.contains(it.status.name())),
        "the report",
        "is wrong");
  }
}
