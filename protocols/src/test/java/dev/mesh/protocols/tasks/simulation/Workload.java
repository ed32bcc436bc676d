package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Call.Phase;
import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The applications and the operator of a simulated mesh. */
final class Workload {
  private static final List<String> KINDS = List.of(Plan.WORK, Plan.OTHER, Plan.OUTSIDE);

  private final World world;
  private final SeededRandom draws;
  private final Model model;
  private final Callers callers;
  private final List<Runnable> possible = new ArrayList<>();

  /** The latest plan of each id that {@link Plans#rootId} makes. */
  private final List<Plan> roots = new ArrayList<>();

  private final List<Call.Signal> signals = new ArrayList<>();
  private int others;

  Workload(World world) {
    this.world = world;
    this.draws = world.draws;
    this.model = world.model;
    this.callers = world.callers;
    possible.addAll(
        List.of(this::submitNext, this::submitNext, this::submitNext, this::submitAgain));
    add(Feature.SHORT_RETENTION, this::submitAgain);
    add(Feature.CANCELS, this::cancelAny);
    add(Feature.FAILURES, () -> retry(anyId(ModelTask::isFailed)));
    add(Feature.SIGNALS, this::signalAny);
    add(
        Feature.PAUSES,
        () -> pause(draws.pick(world.ledgers), draws.pick(KINDS), draws.chance(60)));
    add(Feature.ASSIGNMENTS, this::assign);
    add(Feature.QUERIES, this::query);
    add(Feature.STALE_REPORTS, () -> world.staleReports.call(draws.pick(world.ledgers)));
  }

  private void add(Feature feature, Runnable action) {
    if (world.scenario.has(feature)) {
      possible.add(action);
    }
  }

  // ---- while the faults last

  void begin() {
    if (world.scenario.has(Feature.LOOPS)) {
      Optional<Limit> limit =
          Optional.of(Plans.LIMITS.get(0)).filter(any -> world.scenario.has(Feature.LIMITS));
      int count = limit.isPresent() ? 4 : 3 * world.scenario.slots() + 2;
      IntStream.range(0, count).forEach(i -> submit("loop" + i, world.plans.loop(limit)));
    }
    if (world.scenario.has(Feature.ORPHANS)) {
      IntStream.range(0, 2 + draws.below(5))
          .forEach(i -> submit("orphan" + i, world.plans.orphan()));
    }
    if (world.scenario.has(Feature.FAN_OUTS)) {
      world.events.after(draws.between(0, world.scenario.faultMillis() / 2), this::fanOut);
    }
    if (world.scenario.has(Feature.HELD_MAIL) && world.chance(Feature.PREDECESSORS, 70)) {
      failTwoPredecessors();
    }
    for (int i = 0; i < 2 * possible.size(); i++) {
      world.events.after(draws.between(0, world.scenario.faultMillis() - 1), this::act);
    }
  }

  private void act() {
    for (int left = 1 + draws.below(3); left > 0; left--) {
      draws.pick(possible).run();
    }
  }

  private void submitNext() {
    if (world.chance(Feature.CHILDREN, 5)) {
      submit(Plans.rootId(roots.size() - 1) + ":" + ++others, world.plans.successor(0, List.of()));
    } else {
      submitRoot(world.plans.root(roots.size()));
    }
  }

  private String submitRoot(Plan plan) {
    roots.add(plan);
    submit(Plans.rootId(plan.root), plan);
    return Plans.rootId(plan.root);
  }

  /** Submits the same or another task under an id that is used already. */
  private void submitAgain() {
    if (!roots.isEmpty()) {
      int root = draws.below(roots.size());
      if (draws.chance(50)) {
        roots.set(root, world.plans.root(root));
      }
      submit(Plans.rootId(root), roots.get(root));
    }
  }

  private void submit(String id, Plan plan) {
    callers.call(
        id,
        number -> new Call.Submit(number, id, plan.content(), draws.chance(50)),
        answer -> {
          boolean hasFailed = answer instanceof Answer.Found it && it.task().record().hasFailed();
          if (hasFailed && world.hasFaults() && draws.chance(60)) {
            retry(id);
          }
        });
  }

  private void fanOut() {
    String id;
    if (draws.chance(50)) {
      id = submitRoot(world.plans.parentOfMany(roots.size()));
    } else {
      Plan first = world.plans.root(roots.size());
      first.runMillis = 300;
      id = submitRoot(first);
      world.events.after(
          60,
          () ->
              IntStream.range(0, 10 + draws.below(30))
                  .forEach(i -> submitRoot(world.plans.successor(roots.size(), List.of(id)))));
    }
    if (draws.chance(50)) {
      world.events.after(draws.between(100, 800), () -> cancel(id));
    }
  }

  /**
   * Lets two predecessors fail, and retries the first, while their ledger's letters are lost. The
   * successors then learn all of that at once.
   */
  private void failTwoPredecessors() {
    String first = submitRoot(world.plans.failingOnce(roots.size(), 300));
    String second = first + ":second";
    submit(second, world.plans.failingOnce(0, 400));
    world.events.after(
        100,
        () -> {
          IntStream.range(0, 2)
              .forEach(
                  i -> submitRoot(world.plans.successor(roots.size(), List.of(first, second))));
          world.ledgerOf(first).mailLostUntil = 1_500;
        });
    world.events.after(600, () -> retry(first));
  }

  /** Draws the id of a task of the wanted sort; now and then that of any task, or of none. */
  private String anyId(Predicate<ModelTask> isWanted) {
    List<ModelTask> wanted =
        draws.chance(85) ? model.all.stream().filter(isWanted).toList() : model.all;
    return wanted.isEmpty() ? "unknown" : draws.pick(wanted).id;
  }

  private void cancelAny() {
    if (world.chance(Feature.GROUPS, 25)) {
      cancelGroup(draws.pick(Plans.GROUPS));
    } else {
      cancel(anyId(it -> (it.isOpen() || it.isFailed()) && !outlastsOthers(it)));
    }
  }

  private void cancel(String id) {
    model.cancelledIds.add(id);
    callers.call(id, number -> new Call.Cancel(number, id), answer -> afterCancel(id));
  }

  /** Waits for the clean-up of a task, or sends it a signal under the task's id. */
  private void afterCancel(String id) {
    if (world.hasFaults() && world.chance(Feature.SIGNALS, 30)) {
      signal(id, "unread", true, answer -> {});
    } else if (draws.chance(50)) {
      boolean hasCleanupId =
          world.scenario.level2At() == 0
              && !world.scenario.has(Feature.SHORT_RETENTION)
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
  }

  private void cancelGroup(String group) {
    model.cancelledGroups.add(group);
    world.ledgers.forEach(
        it -> callers.call(it, number -> new Call.CancelGroup(number, group), answer -> {}));
  }

  private void retry(String id) {
    callers.call(id, number -> new Call.Retry(number, id), answer -> {});
  }

  private void pause(SimulatedLedger ledger, String kind, boolean isPaused) {
    callers.call(ledger, number -> new Call.SetPaused(number, kind, isPaused), answer -> {});
  }

  private void assign() {
    String id = anyId(it -> it.isOpen() && !it.isHeld);
    model.assignedIds.add(id);
    callers.call(
        id, number -> new Call.Assign(number, id, draws.pick(world.peers).id), answer -> {});
  }

  /** Sends a few signals, or repeats an earlier one with the same or another value. */
  private void signalAny() {
    if (!signals.isEmpty() && draws.chance(30)) {
      Call.Signal it = draws.pick(signals);
      Bytes value = draws.chance(70) ? it.value() : Bytes.utf8("another value");
      callers.call(
          it.id(),
          number -> new Call.Signal(number, it.id(), it.name(), it.signalId(), value),
          answer -> {});
    } else {
      String id = anyId(it -> it.isOpen() && !it.plan.actions.isEmpty());
      for (int left = id.contains(":cleanup") ? 0 : 1 + draws.below(4); left > 0; left--) {
        signal(id, draws.chance(80) ? Handler.SIGNAL : "unread", draws.chance(75), answer -> {});
      }
    }
  }

  private void signal(String id, String name, boolean isQueued, Consumer<Answer> then) {
    String padding = world.chance(Feature.LARGE_VALUES, 30) ? ".".repeat(draws.below(1_500)) : "";
    callers.call(
        id,
        number -> {
          Optional<String> signalId = Optional.of("id" + number).filter(any -> isQueued);
          signals.add(
              new Call.Signal(number, id, name, signalId, Bytes.utf8("value " + number + padding)));
          return signals.get(signals.size() - 1);
        },
        then);
  }

  // ---- calls that only read

  private void query() {
    String id = anyId(task -> true);
    long wait = draws.pick(List.of(0L, 0L, 300L, Call.Get.UNTIL_END));
    Set<String> sessions = world.programs.sessions();
    List<LongFunction<Call>> calls =
        List.of(
            number -> new Call.Get(number, id, wait, draws.chance(50)),
            number -> new Call.ListTasks(number, filter(id)),
            number -> new Call.ListTasks(number, filter(id)),
            number -> new Call.GetGroup(number, draws.pick(Plans.GROUPS), wait),
            number -> new Call.ListGroups(number, "g", draws.pick(List.of("", "g1")), 5),
            number -> new Call.GetCounts(number, ""),
            number -> new Call.GetActivity(number, List.of(Plan.WORK, Plan.OUTSIDE)),
            Call.GetPaused::new,
            number -> new Call.ListHeld(number, sessions, 100),
            number ->
                new Call.ListReady(
                    number, Set.of(), maybe(Set.of()), sessions.stream().sorted().findFirst(), 5));
    for (LongFunction<Call> call : draws.sample(calls, 3)) {
      callers.call(id, call, answer -> {});
    }
  }

  private Call.Filter filter(String id) {
    Optional<Phase> phase =
        maybe(draws.pick(List.of(Phase.QUEUED, Phase.COMPLETED, Phase.FAILED, Phase.CANCELLED)));
    long since = draws.chance(50) ? 0 : world.trueTime() - 1_000;
    long until = draws.chance(50) ? Long.MAX_VALUE : world.trueTime() - 200;
    Optional<Call.ByTime> byTime =
        Optional.of(new Call.ByTime(maybe(Plan.WORK), since, until, draws.chance(50), 0))
            .filter(any -> draws.chance(50));
    return new Call.Filter(
        phase,
        1 + draws.below(12),
        maybe(id).filter(any -> byTime.isEmpty()),
        maybe(draws.pick(Plans.GROUPS)),
        maybe("t1").orElse(""),
        byTime);
  }

  private <T> Optional<T> maybe(T value) {
    return draws.chance(30) ? Optional.of(value) : Optional.empty();
  }

  // ---- what tasks need in order to end

  /** Returns whether a task ends only after {@link #releaseOrphans} or {@link #cancelLoops}. */
  static boolean outlastsOthers(ModelTask task) {
    return task.kind.equals(Plan.ORPHAN) || task.plan.continuations == Plan.ENDLESS;
  }

  /** Sends the signals that handlers wait for, and resumes the paused kinds after the faults. */
  void tick() {
    for (ModelTask task : model.open) {
      int next = task.countSignals(Handler.SIGNAL) - task.signalsTaken(Handler.SIGNAL) + 1;
      if (task.awaits.equals(List.of(Handler.signalEntry(Handler.SIGNAL, next)))
          && !isCalled(task.id)) {
        signal(
            task.id,
            Handler.SIGNAL,
            next > 1 || draws.chance(50),
            answer -> {
              if (answer instanceof Answer.Refused it
                  && (it.reason() == Reason.INVALID || it.reason() == Reason.FULL)) {
                cancel(task.id); // the task has no room for the signal
              }
            });
      } else if (isStuckAtLevel1(task) && !isCalled(task.id)) {
        cancel(task.id);
      }
    }
    if (!world.hasFaults() && callers.unanswered().noneMatch(it -> it instanceof Call.SetPaused)) {
      world.ledgers.forEach(
          it -> it.checks.paused.keySet().forEach(kind -> pause(it, kind, false)));
    }
  }

  /** Returns whether entries of level 1 may have forgotten a second failed predecessor. */
  private boolean isStuckAtLevel1(ModelTask task) {
    return world.scenario.level2At() > 0
        && !world.hasFaults()
        && task.award == null
        && model.countFailedPredecessors(task) > 1;
  }

  private boolean isCalled(String id) {
    return callers
        .unanswered()
        .filter(it -> it instanceof Call.Signal || it instanceof Call.Cancel)
        .anyMatch(it -> Callers.idIn(it).orElseThrow().equals(id));
  }

  /** Gives the kind without a worker one, or cancels its tasks. */
  void releaseOrphans() {
    if (world.chance(Feature.ORPHANS, 50)) {
      cancelGroup(Plans.ORPHAN_GROUP);
      world.events.after(draws.below(30), () -> draws.pick(world.ledgers).depose());
    } else {
      draws.pick(world.peers).addKind(Plan.ORPHAN);
    }
  }

  void cancelLoops() {
    model.open.stream()
        .filter(
            it ->
                it.plan.continuations == Plan.ENDLESS
                    && it.cleansUpAfter == null
                    && !isCalled(it.id))
        .forEach(it -> cancel(it.id));
  }
}
