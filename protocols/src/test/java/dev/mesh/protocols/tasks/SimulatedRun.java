package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One run of a handler in the simulation. Some tasks have steps, sleep, and wait for a signal.
 * Checks that a step begins only when the previous step is stored, and that a stored step never
 * runs again.
 */
final class SimulatedRun {
  static final String SIGNAL = "go";
  private static final String SLEEP = "sleep:1";
  private static final String RUN = "run:1";

  private static final List<List<String>> PROGRAMS =
      List.of(
          List.of(),
          List.of(),
          List.of("first", "second"),
          List.of("first", SLEEP, "second", Step.signalName(SIGNAL), "third"),
          List.of("first", RUN, "second"));

  /** The simulation around the run. */
  interface Host {
    long now();

    /** Returns the committed open tasks of the run's ledger. */
    Map<String, TaskRow> openTasks();

    /** Continues after some time, unless the peer has crashed by then. */
    void later(long millis, Runnable next);

    void stepped(Step step);

    void ended(Outcome outcome, Bytes output);
  }

  private final AwardedTask award;
  private final SeededRandom draws;
  private final Host host;
  private final List<String> program;
  private Steps steps;
  private final Set<String> unstored = new HashSet<>();

  /** Whether the run waits until a step is stored. */
  private boolean blocked;

  SimulatedRun(AwardedTask award, SeededRandom draws, Host host) {
    this.award = award;
    this.draws = draws;
    this.host = host;
    this.program = program(award.id());
    this.steps = award.steps();
  }

  private static List<String> program(String id) {
    return PROGRAMS.get(Math.floorMod(id.hashCode(), PROGRAMS.size()));
  }

  /** Returns another open task that does not itself wait for any task. */
  private Optional<String> other() {
    return host.openTasks().values().stream()
        .map(TaskRow::record)
        .filter(task -> !task.content().hasPredecessors())
        .map(TaskRecord::id)
        .filter(id -> program(id).isEmpty())
        .sorted()
        .findFirst();
  }

  /** Runs the program's next unfinished step, or ends the run if no step is left. */
  void advance() {
    Optional<String> next = program.stream().filter(name -> steps.find(name).isEmpty()).findFirst();
    if (next.isEmpty()) {
      host.later(draws.chance(5) ? 500 : draws.below(20), this::end);
    } else if (!unstored.isEmpty() && !isWait(next.get())) {
      blocked = true;
    } else {
      begin(next.get());
    }
  }

  private static boolean isWait(String step) {
    return step.equals(SLEEP) || step.equals(RUN) || step.equals(Step.signalName(SIGNAL));
  }

  private boolean isAwaited(String step) {
    return steps.awaits().filter(wait -> wait.step().equals(step)).isPresent();
  }

  private void begin(String name) {
    if (!isWait(name)) {
      checkOrder(name);
    }
    if (name.equals(Step.signalName(SIGNAL))) {
      host.ended(Outcome.SUSPENDED, Wait.forSignal(SIGNAL).toBytes());
    } else if (name.equals(RUN) && !isAwaited(RUN) && other().isPresent()) {
      host.ended(Outcome.SUSPENDED, Wait.forTask(RUN, other().get()).toBytes());
    } else if (!name.equals(SLEEP)) {
      host.later(draws.below(20), () -> finish(name));
    } else if (isAwaited(SLEEP)) {
      finish(name);
    } else {
      host.ended(Outcome.SUSPENDED, Wait.forTime(SLEEP, 100).toBytes());
    }
  }

  /**
   * Checks that this step is not stored yet and that all earlier steps are. Skips the check if the
   * task has been awarded again: this run may not know that yet, and its steps do not count.
   */
  private void checkOrder(String name) {
    Optional<TaskRecord> task =
        Optional.ofNullable(host.openTasks().get(award.id()))
            .map(TaskRow::record)
            .filter(it -> it.accepts(award.token()));
    if (task.isPresent()) {
      Steps stored = task.get().steps();
      assertTrue(stored.find(name).isEmpty(), () -> "step " + name + " runs again: " + task.get());
      assertTrue(
          program.stream().takeWhile(it -> !it.equals(name)).allMatch(it -> has(stored, it)),
          () -> "step " + name + " begins too early: " + task.get());
    }
  }

  private static boolean has(Steps stored, String name) {
    return stored.find(name).isPresent();
  }

  private void finish(String name) {
    Step step = new Step(name, host.now(), Bytes.utf8("done " + name));
    steps = steps.with(step);
    unstored.add(name);
    host.stepped(step);
    advance();
  }

  private void end() {
    boolean fails = draws.chance(10);
    host.ended(
        fails ? Outcome.FAILURE : Outcome.SUCCESS,
        Bytes.utf8(fails ? "bad luck" : TaskWorkload.result(award.id())));
  }

  /** Continues after a step that the ledger has stored. */
  void stored(String name) {
    unstored.remove(name);
    if (blocked && unstored.isEmpty()) {
      blocked = false;
      advance();
    }
  }

  /** Ends a run whose result is no longer wanted, if it waits for the ledger. */
  void stop() {
    if (blocked) {
      blocked = false;
      host.ended(Outcome.PERMANENT_FAILURE, Bytes.utf8("cancelled"));
    }
  }
}
