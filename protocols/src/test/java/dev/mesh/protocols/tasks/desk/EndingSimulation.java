package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.child;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.BEGUN;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.EXACT;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.SETTLED;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.SETTLED_CANCEL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One seed of families of exact and other tasks, under cancels, deadlines, failures, restarts and
 * restores. A handler draws its next move from the history that it has last read.
 *
 * <p>An exact parent must never hear of a child that still works, a key must have the last state of
 * its exact head, and every task must end once it is cancelled.
 */
public final class EndingSimulation {
  private static final int MOVES = 250;
  private static final int MAX_DEPTH = 2;
  private static final long LOST_MILLIS = 30_000;

  private record Run(AwardedTask award, History seen) {
    String id() {
      return award.id();
    }
  }

  private final SeededRandom random;
  private final EndingMesh mesh;
  private final List<Run> runs = new ArrayList<>();
  private final Map<String, String> childOfProxy = new HashMap<>();

  /** The tasks that have replaced others, and so outlive the cancel of their parents. */
  private final Set<String> winners = new HashSet<>();

  private int names;
  private boolean isCalm;

  /**
   * @param drawn gets the class of each call, change, answer and stored letter
   */
  public EndingSimulation(long seed, Consumer<Object> drawn) {
    random = new SeededRandom(seed);
    mesh = new EndingMesh(1 + random.below(3), drawn);
  }

  /** Runs a seed at a feature level, and returns the log of each ledger. */
  public static List<LedgerLog> logsOf(long seed, int level) {
    EndingSimulation simulation = new EndingSimulation(seed, drawn -> {});
    simulation.mesh.level = level;
    simulation.run();
    return simulation.mesh.logs;
  }

  /** Runs the seed, and returns a hash of the failed tasks that are left. */
  public long run() {
    for (int move = 0; move < MOVES; move++) {
      move();
      check();
    }
    checkIndexOfStops();
    isCalm = true;
    for (int round = 0; !unfinished().isEmpty(); round++) {
      assertTrue(
          round < 100,
          () -> "these tasks never end: " + unfinished().stream().map(TaskRow::id).toList());
      unfinished().forEach(this::windUp);
      List.copyOf(runs).forEach(this::act);
      mesh.pass(10_000);
      check();
    }
    return mesh.tasks().stream().map(it -> it.record().toBytes()).toList().hashCode();
  }

  private void checkIndexOfStops() {
    if (Behaviour.HISTORY_RESERVE.isAt(mesh.level)) {
      for (TaskRow task : mesh.tasks()) {
        boolean isStopping =
            mesh.tasks().stream()
                .anyMatch(it -> it.id().equals(task.id()) && it.record().isStopping());
        Answer.AtRisk risks = (Answer.AtRisk) mesh.call(task.id(), ListCall.GetRisks::new);
        assertEquals(
            isStopping,
            risks.stopping().stream().anyMatch(it -> it.id().equals(task.id())),
            task.id());
      }
    }
  }

  private List<TaskRow> unfinished() {
    return mesh.tasks().stream().filter(it -> it.record().isOpen() || it.needsOperator()).toList();
  }

  private void move() {
    List<TaskRow> tasks = unfinished();
    int draw = random.below(100);
    if (tasks.isEmpty() || draw < 2) {
      TaskSpec spec = drawSpec(0).build();
      String id = spec.serial().map(it -> it.key() + "~").orElse("") + "t" + ++names;
      mesh.call(id, it -> new Call.Submit(it, id, TaskContent.of(spec, Bytes.EMPTY), false));
    } else if (draw < 3) {
      mesh.restore(1 + random.below(3));
      runs.clear();
    } else if (draw < 5) {
      mesh.restart();
    } else if (draw < 9) {
      String id = random.pick(tasks).id();
      mesh.call(id, it -> new Call.Cancel(it, id));
    } else if (draw < 12) {
      windUp(random.pick(tasks));
    } else if (draw < 13) {
      String id = random.pick(tasks).id();
      Repair terminate = new Repair(Repair.Action.TERMINATE, "", "", "ada", 0);
      mesh.call(id, it -> new OperatorCall.RepairTask(it, id, terminate));
    } else if (draw < 15) {
      mesh.tasks().stream()
          .filter(it -> it.isProxy() && it.record().isFailedOrStuck())
          .map(TaskRow::id)
          .filter(it -> childOfProxy.get(it).contains("own"))
          .forEach(id -> mesh.call(id, it -> new Call.Retry(it, id)));
    } else if (draw < 22) {
      mesh.pass(random.below(4_000));
    } else if (draw < 55 || runs.isEmpty()) {
      claim(random.pick(tasks).id());
    } else {
      act(random.pick(runs));
    }
  }

  /** Each depth has its own keys, so that no family waits for itself. */
  private SpecBuilder drawSpec(int depth) {
    SpecBuilder spec = spec().kind(random.chance(70) ? "exact" : "old").retries(random.below(2));
    if (random.chance(35)) {
      spec =
          spec.key(
              Serial.of("k" + depth + random.below(2), random.pick(List.of(Serial.Mode.values()))));
    }
    if (random.chance(20)) {
      spec = spec.limit(new Limit("shared", 2, 0));
    }
    return random.chance(15) ? spec.deadline(mesh.nowMillis + 1 + random.below(15_000)) : spec;
  }

  private void windUp(TaskRow task) {
    String id = task.id();
    if (task.record().isStuck()) {
      mesh.call(id, it -> new Call.Retry(it, id));
    } else if (task.needsOperator()) {
      mesh.call(id, it -> new KeyCall.Skip(it, id));
    } else if (!task.record().isCleanup()) {
      mesh.call(id, it -> new Call.CancelIfOpen(it, id));
    }
    claim(id);
  }

  // ---- handlers

  private void claim(String id) {
    WorkerId worker = new WorkerId(new PeerId("program"), ++names, Optional.of("s" + names));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(), Set.of(), Optional.of(id), 1);
    Answer answer = mesh.call(id, it -> new WorkerCall.Claim(it, worker, wanted, 0, false, false));
    ((Answer.Claimed) answer)
        .tasks()
        .forEach(it -> runs.add(new Run(it, History.of(it.history()))));
  }

  private void act(Run run) {
    runs.remove(run);
    LedgerState state = mesh.stateOf(run.id());
    if (state.findBrief(run.id()).isEmpty() && mesh.nowMillis - run.award().at() >= LOST_MILLIS) {
      return; // nothing is promised of a stopped run that reports even later
    }
    History seen = run.seen();
    boolean isEnding = seen.has(EntryKind.CANCEL) || seen.has(EntryKind.UNWIND);
    Optional<String> open = attachedIn(seen).filter(it -> !seen.hasOutcome(it)).findFirst();
    // Children with ids of their own fail often, so that their proxies get retried.
    if (!isCalm && random.chance(run.id().contains("own") ? 40 : 8)) {
      report(run, Outcome.FAILURE, Bytes.EMPTY);
    } else if (!isCalm && !isEnding && random.chance(75)) {
      report(run, Outcome.STEP, Bytes.EMPTY, withUndo(run, drawCommand(run)));
    } else if (open.isPresent() && (seen.isExact() || !isEnding)) {
      report(run, Outcome.SUSPENDED, Wait.forAny(List.of(open.get())).toBytes());
    } else if (seen.has(EntryKind.UNWIND)) {
      report(run, Outcome.PERMANENT_FAILURE, Bytes.EMPTY, SETTLED);
    } else if (isEnding && seen.isExact() && random.chance(80)) {
      report(run, Outcome.SUCCESS, Bytes.EMPTY, store("cancelled:"), SETTLED_CANCEL);
    } else if (isEnding || random.chance(40)) {
      report(run, Outcome.SUCCESS, Bytes.EMPTY);
    } else if (random.chance(60)) {
      report(run, Outcome.SUSPENDED, Wait.forSignal("go").toBytes());
    } else {
      report(run, Outcome.CONTINUED, new Continuation(Bytes.EMPTY, List.of()).toBytes());
    }
  }

  private StepCommand drawCommand(Run run) {
    int depth = run.award().content().payload().length();
    List<String> children = attachedIn(run.seen()).toList();
    int number = ++names;
    if (depth < MAX_DEPTH && children.size() < 4 && random.chance(60)) {
      SpecBuilder child = drawSpec(depth + 1);
      if (run.seen().isExact() && random.chance(35)) {
        child.ownId(child.build().serial().map(it -> it.key() + "~").orElse("") + "own" + number);
      }
      return DeskFixture.child("c" + number, child, depth + 1);
    } else if (!run.seen().isExact()) {
      return store("step" + number);
    } else if (run.seen().has(EntryKind.KEY) && random.chance(30)) {
      return new StepCommand.Store("note:key", Bytes.utf8("state " + number));
    } else if (children.isEmpty()) {
      return store("announced:step" + number);
    }
    String one = random.pick(children);
    return store(
        random.pick(
            List.of(
                "stop:" + one, "send:" + one + ":go:" + number, "unwind:" + number, "unwind:")));
  }

  /** Gives every other child of an exact task an undo. */
  private StepCommand[] withUndo(Run run, StepCommand command) {
    return command instanceof StepCommand.StartChild && run.seen().isExact() && names % 2 == 0
        ? new StepCommand[] {
          command, new StepCommand.Store("announced:" + command.name(), Bytes.utf8("- undo"))
        }
        : new StepCommand[] {command};
  }

  private void report(Run run, Outcome outcome, Bytes output, StepCommand... commands) {
    StepCommand mark = run.award().content().readKind().equals("exact") ? EXACT : BEGUN;
    long token = run.award().token();
    boolean hasNoSteps = commands.length == 0 && outcome.isAnsweredWithTask() && token % 2 == 0;
    List<StepCommand> all = new ArrayList<>(List.of(mark));
    if (mark.equals(EXACT) && Behaviour.WAITS_FOR_FIX.isAt(mesh.level) && token % 3 == 0) {
      all.add(new StepCommand.Store("note:fix", Bytes.utf8("kind")));
    }
    all.addAll(List.of(commands));
    Result result = new Result(run.id(), token, 0, outcome, output, hasNoSteps ? List.of() : all);
    mesh.call(run.id(), it -> new WorkerCall.Finish(it, result));
    mesh.stateOf(run.id())
        .openTask(run.id())
        .filter(it -> it.accepts(token))
        .ifPresent(it -> runs.add(new Run(run.award(), it.history())));
  }

  private static Stream<String> attachedIn(History history) {
    return history.entries().stream().filter(Started.Child::isStoredIn).map(Started::nameOf);
  }

  // ---- checks

  private void check() {
    List<TaskRow> tasks = mesh.tasks();
    for (TaskRow task : tasks) {
      ChildProxies.childOf(task.record()).ifPresent(it -> childOfProxy.put(task.id(), it));
      task.record().history().find(EntryKind.REPLACES).ifPresent(any -> winners.add(task.id()));
    }
    tasks.forEach(this::check);
  }

  private void check(TaskRow task) {
    History history = task.record().history();
    boolean pausesForLong =
        task.record().tries().notBefore() - task.since() > DefectIndex.PARKED_MILLIS;
    assertEquals(
        task.record().isOpen() && pausesForLong,
        mesh.stateOf(task.id()).defects().isParked(task),
        task.id());
    if (history.isExact()) {
      attachedIn(history)
          .filter(history::hasOutcome)
          .map(it -> Started.Child.of(history.find(EntryKind.START.entry(it)).orElseThrow()).id())
          .forEach(it -> checkEnded(childOfProxy.getOrDefault(it, it)));
      history
          .find(EntryKind.NEXT_KEY_STATE)
          .filter(any -> task.isHead())
          .ifPresent(it ->
              assertEquals(
                  it.result(),
                  mesh.stateOf(task.id()).keys().state(Serial.keyOf(task.id()).orElseThrow())));
    }
  }

  private void checkEnded(String child) {
    for (String id : List.of(child, Cleanups.idFor(child))) {
      assertFalse(
          mesh.stateOf(id)
                  .find(id)
                  .map(TaskRow::record)
                  .filter(it -> it.isOpen() || it.isStuck())
                  .isPresent()
              && !winners.contains(child),
          () -> "the parent has heard of the end of " + child + ", but " + id + " goes on");
    }
  }
}
