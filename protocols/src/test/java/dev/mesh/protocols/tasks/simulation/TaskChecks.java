package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.Coverage.Situation;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;

/** What the manual promises of a task's submission, its awards and its end, for one ledger. */
final class TaskChecks {
  /** A task counts with so many bytes beside its id and its content. */
  private static final int TASK_BYTES = 300;

  /** The largest task that {@link Plans} draws. */
  static final int MAX_TASK_BYTES = 2_600;

  private final World world;
  private final Model model;
  private final SimulatedLedger ledger;

  TaskChecks(World world, SimulatedLedger ledger) {
    this.world = world;
    this.model = world.model;
    this.ledger = ledger;
  }

  /** Returns whether a ledger may treat an id as unknown. */
  boolean mayBeUnknown(String id) {
    return model.find(id).map(world.ledgerOf(id).checks.retentions::mayBeGone).orElse(true);
  }

  // ---- submissions

  void checkSubmission(String id, TaskContent content, Verdict verdict) {
    Optional<ModelTask> known = model.find(id);
    List<String> after =
        content.readSpec().after().tasks().stream().filter(ledger.id::keeps).toList();
    boolean isSame = known.filter(it -> it.content.digest() == content.digest()).isPresent();
    boolean isOpen = known.filter(ModelTask::isOpen).isPresent();
    boolean isRight =
        switch (verdict) {
          case DONE ->
              mayBeUnknown(id) && after.stream().allMatch(it -> model.find(it).isPresent());
          case NO_PREDECESSOR -> mayBeUnknown(id) && after.stream().anyMatch(this::mayBeUnknown);
          case EXISTS -> isOpen && isSame;
          case CONFLICT -> isOpen && !isSame;
          case ENDED -> known.isPresent() && !isOpen;
          case FORGOTTEN -> known.isPresent() && mayBeUnknown(id);
          default -> false;
        };
    assertTrue(isRight, () -> "the submission of %s is %s with %s".formatted(id, verdict, known));
  }

  /** Adds a task that the ledger has accepted to the model. */
  ModelTask accept(String id, TaskContent content) {
    assertTrue(mayBeUnknown(id), () -> "a second task has the id " + id);
    world.coverage.addIf(model.find(id).isPresent(), Coverage.Situation.REUSED_ID);
    Plan plan = world.plans.of(content.payload()).orElse(null);
    ModelTask task = new ModelTask(id, plan, content, model.time);
    task.isOfLevel2 = ledger.isAtLevel2();
    world.values.used(content.payload());
    task.submittedAt = ledger.checks.stamp.wall();
    model.add(task);
    return task;
  }

  /**
   * Checks that the tasks that were admitted like this new one fit the disk. Submitted tasks have
   * 90% of the bound. Children have a reserve of half the bound, and one child for each depth.
   */
  void checkDiskShare(ModelTask task) {
    task.isAdmitted = true;
    // The leader takes a known id for a repetition, although the ledger may forget it just then.
    if (!world.scenario.has(Feature.SMALL_DISK) || model.withId(task.id).size() > 1) {
      return;
    }
    long capacity = world.scenario.settings().maxOpenBytes() / world.ledgers.size();
    boolean isChild = task.id.contains(":");
    long used =
        ledger
            .openTasks()
            .filter(it -> it.kind.equals(task.kind))
            .filter(it -> it.endings.isEmpty() && it.isAdmitted)
            .filter(it -> isChild || !it.id.contains(":"))
            .mapToLong(it ->
                TASK_BYTES
                    + it.id.length()
                    + it.content.spec().length()
                    + it.generation.payload.length())
            .sum();
    long bound = isChild ? capacity * 3 / 2 + 3 * MAX_TASK_BYTES : capacity * 9 / 10;
    assertTrue(
        used <= bound, () -> "with %s, its kind has %d of %d bytes".formatted(task, used, bound));
  }

  // ---- awards

  /**
   * @param decidedAfter a {@link Model#time} before the leader decided on the award
   */
  void checkAward(ModelTask task, long decidedAfter) {
    assertFalse(task.isHeld, () -> task + " has two workers");
    assertFalse(task.isAbandoned, () -> task + " gets an award after its parent was stopped");
    Predecessors after = task.spec.after();
    for (String other : after.tasks()) {
      assertTrue(
          model
              .endingsSince(other, task.acceptedAt)
              .anyMatch(it -> it.status == Status.COMPLETED || after.anyEnd()),
          () -> task + " starts before its predecessor " + other);
    }
    if (!model.assignedIds.contains(task.id)) {
      Stamp now = ledger.checks.stamp;
      // The late failure of a lost worker may overtake the next award.
      assertTrue(
          task.retryAt <= now.steady() || task.retriedAt > decidedAfter,
          () -> task + " starts at " + now + ", during its back-off");
      assertTrue(
          task.spec.notBefore() <= now.wall() || world.scenario.has(Feature.CLOCK_JUMPS),
          () -> task + " starts too early");
    }
    task.limits().stream().filter(it -> !it.isRate()).forEach(limit -> checkLimit(task, limit));
    world.coverage.addIf(task.limits().size() > 2, Situation.SEVERAL_LIMITS);
  }

  /**
   * Checks that a worker offers all capabilities of a task but the preferred ones. An assignment
   * and a claim that name the task ignore them.
   */
  void checkCapabilities(ModelTask task, WorkerId winner) {
    if ((winner.isOutside() ? model.claimedIds : model.assignedIds).contains(task.id)) {
      return;
    }
    for (String wanted : Requirement.fromBytes(task.spec.requirement()).capabilities()) {
      world.coverage.add(Situation.CAPABILITY);
      assertTrue(
          wanted.endsWith(":preferred")
              || SimulatedPeer.capabilitiesOf(winner.peer()).contains(wanted.split(":", 2)[0]),
          () -> task + " runs without " + wanted + " at " + winner);
    }
  }

  private void checkLimit(ModelTask task, Limit limit) {
    List<ModelTask> holders =
        model.open.stream().filter(it -> it.isHeld && it.limits().contains(limit)).toList();
    SimulatedLedger own = world.ledgerOf(task.id);
    LogChecks home = world.ledgers.get(own.id.homeOf(limit)).checks;
    // Other tasks may have got their permits before the operator's latest change.
    boolean takesPermitNow = home == own.checks && task.limits().size() == 1;
    int max =
        takesPermitNow
            ? home.overrides.getOrDefault(limit.key(), limit).max()
            : Math.max(limit.max(), home.greatestOverrides.getOrDefault(limit.key(), 0));
    assertTrue(holders.size() < max, () -> task + " starts beside " + holders);
    world.coverage.addIf(holders.size() == 1, Coverage.Situation.FULL_LIMIT);
  }

  /**
   * Checks the starts under the rate limits, at the end of a mesh. A run whose task was taken away
   * does not count, because no ledger can know when such a run starts.
   */
  static void checkRates(World world) {
    // A new leader may take a jump for time that has passed.
    if (!world.scenario.has(Feature.CLOCK_JUMPS)) {
      Specs.RATES.forEach(rate -> checkRate(world, rate));
    }
  }

  private static void checkRate(World world, Limit rate) {
    long[] starts =
        world.ledgers.stream()
            .flatMap(it -> it.checks.awards.values().stream())
            .filter(it -> it.hasCounted && it.startedAt > 0)
            .filter(it -> it.task.limits().contains(rate))
            .mapToLong(it -> it.startedAt)
            .sorted()
            .toArray();
    for (int i = rate.max(); i < starts.length; i++) {
      long window = starts[i] - starts[i - rate.max()];
      assertTrue(window >= rate.perMillis(), "too many starts until " + starts[i]);
      world.coverage.addIf(window < 2 * rate.perMillis(), Coverage.Situation.FULL_RATE);
    }
  }

  // ---- ends

  /** Checks that the latest run has ended with this outcome, and returns its output. */
  Bytes takeReport(ModelTask task, Outcome outcome) {
    Result report = task.award.report;
    assertTrue(
        report != null && report.outcome() == outcome, () -> task + " has reported " + report);
    task.award.hasCounted = true;
    checkStored(task, report.commands());
    return report.output();
  }

  /** Checks that the ledger has the entries of these commands. */
  static void checkStored(ModelTask task, List<StepCommand> commands) {
    for (StepCommand command : commands) {
      assertTrue(
          EntryKind.STATE.matches(command.name())
              || Handler.isNote(command)
              || task.generation.stored.containsKey(command.entry()),
          () -> task + " has lost " + command.entry());
    }
  }

  boolean isTimeout(ModelTask task, String error) {
    boolean isTimeout = task.spec.attempts().timeoutMillis() > 0 && error.contains("time-out");
    world.coverage.addIf(isTimeout, Coverage.Situation.TIMEOUT);
    return isTimeout;
  }

  /** Returns whether an attempt has failed because its report refers to a missing large value. */
  boolean lacksValue(ModelTask task, String error) {
    boolean lacksValue =
        error.contains("does not have the large value")
            && world.values.mayLackAny(Values.in(task.award.report));
    world.coverage.addIf(lacksValue, Situation.MISSING_VALUE);
    return lacksValue;
  }

  /** Checks that an end has its cause. */
  void checkEnd(ModelTask task, boolean isByRun, End end) {
    boolean hasCause =
        switch (end.status()) {
          case COMPLETED ->
              isByRun
                  && (hasOnlyCompensated(task)
                      || end.output().equals(takeReport(task, Outcome.SUCCESS)));
          case FAILED ->
              isByRun
                  ? hasRunFailed(task, end)
                  : world.keys.hasGivenUp(task, end) || hasPredecessorFailed(task);
          case EXPIRED -> task.spec.deadline() <= end.at();
          case CANCELLED -> isCancelled(task);
        };
    assertTrue(
        hasCause, () -> task + " ends without a cause: " + end + " " + end.output().asUtf8());
  }

  /** A clean-up may complete with the failure that its task has compensated for. */
  private static boolean hasOnlyCompensated(ModelTask task) {
    return task.cleansUpAfter != null
        && task.award.report.outcome() == Outcome.PERMANENT_FAILURE
        && task.generation.stored.keySet().stream().anyMatch(it -> it.matches("(failed|first):.*"));
  }

  boolean isCancelled(ModelTask task) {
    return model.cancelledIds.contains(task.id)
        || task.spec.group().filter(model.cancelledGroups::contains).isPresent()
        || task.isOrphan
        || task.isSuperseded
        || (task.proxy != null && (task.proxy.hasPassedCancelOn || task.proxy.isOrphan));
  }

  private boolean hasPredecessorFailed(ModelTask task) {
    long failed = model.countFailedPredecessors(task);
    world.coverage.addIf(failed > 1, Coverage.Situation.SECOND_FAILED_PREDECESSOR);
    return !task.spec.after().anyEnd()
        && (failed > 0 || task.spec.after().tasks().stream().anyMatch(this::mayHaveGone));
  }

  /** Returns whether a task may have gone before its successor had asked for its end. */
  private boolean mayHaveGone(String id) {
    return model.withId(id).stream().anyMatch(it -> it.isDeleted) || !world.ledgerOf(id).knows(id);
  }

  private boolean hasRunFailed(ModelTask task, End end) {
    String error = end.output().asUtf8();
    boolean isLastAttempt = task.failures >= task.spec.retries();
    Result report = task.award.report;
    if (report != null && report.output().equals(end.output())) {
      task.award.hasCounted = true;
      return switch (report.outcome()) {
        case FAILURE -> isLastAttempt && !end.isPermanent();
        case PERMANENT_FAILURE -> end.isPermanent();
        case WRONG_VERSION -> true;
        default -> false;
      };
    } else if (error.contains("its large values would have")) {
      world.coverage.add(Situation.TOO_MANY_LARGE_VALUES);
      return world.scenario.hasFewLargeBytes()
          && Values.in(report).stream().anyMatch(it -> world.values.largeBytes(it) > 0);
    } else if (error.startsWith("the copy was stopped")) {
      return task.restsOnOriginal;
    } else if (error.startsWith("17 tags")) {
      world.coverage.add(Situation.TOO_MANY_TAGS);
      return task.tags.size() + report.commands().stream().filter(StepCommand::isTag).count() > 16;
    } else if (error.contains("history is full")) {
      world.coverage.add(Coverage.Situation.FULL_HISTORY);
      return report != null && mayOverflow(task, report.commands());
    }
    return (isTimeout(task, error) || lacksValue(task, error)) ? isLastAttempt : task.losses >= 9;
  }

  /** Returns whether the commands may not fit, beside the ledger's mark and the published state. */
  private boolean mayOverflow(ModelTask task, List<StepCommand> commands) {
    LedgerBounds bounds = world.scenario.bounds();
    int bytes = commands.stream().mapToInt(this::roomFor).sum();
    return task.generation.stored.size() + 2 + commands.size() > bounds.historyEntries()
        || task.generation.bytes + 20 + task.state.length() + bytes > bounds.historyBytes();
  }

  /** Returns how much of a history's room a command needs at least. */
  int roomFor(StepCommand command) {
    return command instanceof StepCommand.Store it && !it.name().contains(":")
        ? it.name().length() + world.scenario.roomFor(it.value())
        : command.entryBytes();
  }
}
