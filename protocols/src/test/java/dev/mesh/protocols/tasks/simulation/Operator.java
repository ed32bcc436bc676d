package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.ledger.KeySummary;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.OnBehalf;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The operator, who cancels, retries, pauses and repairs tasks. */
final class Operator {
  private static final List<String> KINDS = List.of(Plan.WORK, Plan.OTHER, Plan.OUTSIDE);

  private final World world;
  private final SeededRandom draws;
  private final Model model;
  private final Callers callers;
  private int repairs;

  Operator(World world) {
    this.world = world;
    this.draws = world.draws;
    this.model = world.model;
    this.callers = world.callers;
  }

  // ---- cancels

  /**
   * Cancels a task or a group.
   *
   * @param signal sends a signal under the id of a task
   */
  void cancelAny(Consumer<String> signal) {
    if (world.chance(Feature.GROUPS, 25)) {
      cancelGroup(draws.pick(Specs.GROUPS));
      return;
    }
    String id = world.anyId(it -> (it.isOpen() || it.isFailed()) && !Workload.outlastsOthers(it));
    if (world.chance(Feature.SIGNALS, 30)) {
      cancel(id, () -> signal.accept(id));
    } else {
      cancel(id);
    }
  }

  void cancel(String id) {
    cancel(id, draws.chance(50) ? () -> awaitCleanup(id) : () -> {});
  }

  private void cancel(String id, Runnable then) {
    model.cancelledIds.add(id);
    if (world.isAtLevel3() && draws.chance(25)) {
      callers.call(id, callOf(OnBehalf.Action.CANCEL_IF_OPEN, id), answer -> then.run());
    } else {
      model.undoneIds.add(id);
      callers.call(id, callOf(OnBehalf.Action.CANCEL, id), answer -> then.run());
    }
  }

  /** Returns the name of the caller who cancels or retries a task or a group. */
  static String callerOf(String subject) {
    return "caller of " + subject;
  }

  /** Names the caller in every second call. */
  private LongFunction<Call> callOf(OnBehalf.Action action, String subject) {
    return number ->
        world.isAtLevel3() && number % 2 == 0
            ? new OnBehalf(number, callerOf(subject), action, subject)
            : action.plain(number, subject);
  }

  private void awaitCleanup(String id) {
    boolean keepsIds =
        Stream.of(Feature.SHORT_RETENTION, Feature.RETENTIONS, Feature.REPAIRS, Feature.REQUESTS)
            .noneMatch(world.scenario::has);
    boolean hasCleanupId =
        world.scenario.level2At() == 0
            && keepsIds
            && !world.scenario.reusesIds()
            && model.find(id).filter(ModelTask::isStopped).isPresent();
    callers.call(
        id,
        number -> new Call.Get(number, id + ":cleanup", Call.Get.UNTIL_END),
        answer ->
            assertTrue(
                !hasCleanupId
                    || (answer instanceof Answer.Found it && !it.task().record().isOpen()),
                () -> "the wait for the clean-up of %s ends with %s".formatted(id, answer)));
  }

  void cancelGroup(String group) {
    model.cancelledGroups.add(group);
    world.ledgers.forEach(
        it -> callers.call(it, callOf(OnBehalf.Action.CANCEL_GROUP, group), answer -> {}));
  }

  // ---- failed and waiting tasks

  void retry(String id) {
    callers.call(id, callOf(OnBehalf.Action.RETRY, id), answer -> {});
  }

  void unblockAny() {
    unblock(world.anyId(world.keys::isBlockedBy));
  }

  void unblock(String id) {
    if (draws.chance(50)) {
      retry(id);
    } else {
      callers.call(id, number -> new KeyCall.Skip(number, id), answer -> {});
    }
  }

  void assign() {
    String id = world.anyId(it -> it.isOpen() && !it.isHeld);
    model.assignedIds.add(id);
    callers.call(
        id, number -> new WorkerCall.Assign(number, id, draws.pick(world.peers).id), answer -> {});
  }

  // ---- the space of keys

  /** Lists keys, and later deletes some of the states that the list has had, perhaps twice. */
  void lookAfterKeys() {
    if (!world.isAtLevel3()) {
      return;
    }
    String key = draws.pick(Specs.KEYS);
    boolean isBySize = draws.chance(50);
    String prefix = draws.chance(70) ? "" : key.substring(0, 1);
    Optional<KeyPlace> after = world.maybe(20, new KeyPlace(isBySize ? draws.below(20) : 0, "a"));
    int limit = 1 + draws.below(3);
    callers.call(key, KeyCall.GetKeySpace::new, answer -> {});
    callers.call(key, number -> new KeyCall.ListQueue(number, key, 0, limit), answer -> {});
    callers.call(
        key,
        number -> new KeyCall.ListKeys(number, prefix, isBySize, after, limit),
        answer -> ((Answer.Keys) answer).keys().forEach(this::deleteStateLater));
  }

  private void deleteStateLater(KeySummary key) {
    for (int left = draws.below(3); left > 0; left--) {
      world.events.after(
          draws.below(1 + 300 * (left - 1)),
          () -> {
            if (world.hasFaults()) {
              callers.call(
                  key.key(),
                  number -> new KeyCall.DeleteKeyState(number, key.key(), key.version()),
                  answer -> {});
            }
          });
    }
  }

  // ---- limits

  /**
   * Overrides a limit or takes that back. A rate only gets stricter, so that its own still holds.
   */
  void lookAfterLimits() {
    if (!world.ledgers.stream().allMatch(SimulatedLedger::isAtLevel4)) {
      return;
    }
    Limit own = draws.pick(draws.chance(70) ? Specs.LIMITS : Specs.RATES);
    Limit next =
        own.isRate()
            ? new Limit(own.key(), own.max(), own.perMillis() + draws.below(50))
            : new Limit(own.key(), 1 + draws.below(3), 0);
    boolean resets = draws.chance(30);
    for (SimulatedLedger ledger : world.ledgers) {
      callers.call(
          ledger,
          number ->
              resets
                  ? new OperatorCall.ResetLimit(number, own.key())
                  : new OperatorCall.SetLimit(number, next),
          answer -> assertInstanceOf(Answer.Taken.class, answer));
    }
    callers.call(
        draws.pick(world.ledgers),
        number -> new OperatorCall.ListLimits(number, "", "", 10),
        answer -> {});
  }

  // ---- kinds

  void pauseAny() {
    pause(draws.pick(world.ledgers), draws.pick(KINDS), draws.chance(60));
  }

  void resumeAll() {
    if (callers.unanswered().noneMatch(it -> it instanceof OperatorCall.SetPaused)) {
      world.ledgers.forEach(
          it -> it.checks.paused.keySet().forEach(kind -> pause(it, kind, false)));
    }
  }

  private void pause(SimulatedLedger ledger, String kind, boolean isPaused) {
    callers.call(
        ledger, number -> new OperatorCall.SetPaused(number, kind, isPaused), answer -> {});
  }

  void setCompat() {
    if (!world.ledgers.stream().allMatch(SimulatedLedger::isAtLevel4)) {
      return;
    }
    for (String kind : KINDS) {
      Compat compat = draws.chance(70) ? Compat.RELEASE_04 : Compat.RELEASE_05;
      for (SimulatedLedger ledger : world.ledgers) {
        callers.call(
            ledger,
            number -> new OperatorCall.SetCompat(number, kind, compat),
            answer -> assertInstanceOf(Answer.Taken.class, answer));
      }
    }
    // No handler here is exact. StateLifetimesTest draws the effects of this call.
    callers.call(
        world.ledgers.get(0),
        number -> new OperatorCall.DeclareExact(number, "unused"),
        answer -> assertInstanceOf(Answer.Taken.class, answer));
    callers.call(draws.pick(world.ledgers), OperatorCall.GetCompatKinds::new, answer -> {});
  }

  /** Looks at the workers, and drains the program that no task depends on, or ends that. */
  void lookAfterWorkers() {
    if (world.hasTroubledWorkers()) {
      String id = world.anyId(it -> true);
      boolean isDrained = draws.chance(50);
      SimulatedLedger ledger = world.ledgerOf(id);
      callers.call(
          ledger,
          number -> new WorkerCall.SetDrained(number, "program0", isDrained),
          answer -> assertInstanceOf(Answer.Taken.class, answer));
      callers.call(ledger, WorkerCall.GetWorkers::new, answer -> {});
      callers.call(ledger, number -> new WorkerCall.GetBids(number, id), answer -> {});
    }
  }

  void setTeam() {
    if (world.ledgers.stream().allMatch(SimulatedLedger::isAtLevel4)) {
      long space = world.scenario.settings().maxOpenBytes(); // no quota, unless the disk is small
      Team change =
          draws.chance(50) ? Team.named(Plan.TEAM) : new Team(Plan.TEAM, space, draws.below(9));
      for (SimulatedLedger ledger : world.ledgers) {
        callers.call(
            ledger,
            number -> new OperatorCall.SetTeam(number, change),
            answer -> assertInstanceOf(Answer.Taken.class, answer));
      }
      callers.call(draws.pick(world.ledgers), OperatorCall.GetTeams::new, answer -> {});
    }
  }

  void setRetention() {
    KindRetention retention =
        new KindRetention(
            draws.pick(KINDS),
            draws.pick(List.of(Source.values())),
            draws.pick(List.of(0L, 1_000L, 1_000L, 30_000L, 5_000_000L)));
    for (SimulatedLedger ledger : world.ledgers) {
      callers.call(
          ledger,
          number -> new OperatorCall.SetRetention(number, retention),
          answer -> assertInstanceOf(Answer.Taken.class, answer));
    }
  }

  // ---- repairs

  void repairAny() {
    List<Action> actions = Stream.of(Action.values()).filter(it -> !it.isWayOut()).toList();
    Action action = draws.chance(30) ? Action.RERUN : draws.pick(actions);
    Predicate<ModelTask> fits =
        switch (action) {
          case DELETE -> it -> !it.isOpen();
          case DROP_SIGNAL ->
              it -> !it.generation.signals.isEmpty() && (it.isOpen() || it.isFailed());
          default -> ModelTask::hasBegunWithSteps;
        };
    String id = world.anyId(fits);
    Optional<ModelTask> task = model.find(id);
    if (task.filter(Workload::outlastsOthers).isEmpty()) {
      repair(id, action, task.map(it -> entryFor(action, it)).orElse(""));
    }
  }

  private String entryFor(Action action, ModelTask task) {
    List<String> entries =
        switch (action) {
          case DELETE -> List.of();
          case DROP_SIGNAL -> List.copyOf(task.generation.signalEntries().keySet());
          default ->
              draws.chance(25)
                  ? List.of()
                  : task.generation.stored.keySet().stream().map(RepairChecks::callOf).toList();
        };
    return entries.isEmpty() ? "" : draws.pick(entries);
  }

  /** Asks for a preview, and then for the repair, mostly only if nothing has changed since. */
  private void repair(String id, Action action, String entry) {
    String by = "operator" + repairs++;
    boolean isForced = world.isAtLevel3() && draws.chance(30);
    callers.call(
        id,
        number ->
            new OperatorCall.PlanRepair(number, id, new Repair(action, entry, "", by, 0, isForced)),
        preview -> {
          if (preview instanceof Answer.Planned planned) {
            RepairPlan plan = planned.plan();
            model.previews.put(by, plan);
            String copy = action == Action.COPY ? plan.task() : "";
            Repair repair =
                new Repair(action, entry, copy, by, draws.chance(20) ? 0 : plan.check(), isForced);
            callers.call(
                id, number -> new OperatorCall.RepairTask(number, id, repair), answer -> {});
          }
        });
  }
}
