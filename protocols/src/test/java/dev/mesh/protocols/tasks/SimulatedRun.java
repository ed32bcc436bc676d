package dev.mesh.protocols.tasks;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.tasks.Orders.AwardedTask;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One run of a handler in the simulation. Some tasks have steps, sleep, wait for a signal, or start
 * a child. Checks that a step begins only when the previous step is stored, and that a stored step
 * never runs again.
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
    /** Returns the committed open tasks of the run's ledger. */
    Map<String, TaskRow> openTasks();

    /** Continues after some time, unless the peer has crashed by then. */
    void later(long millis, Runnable next);

    void stepped(List<StepCommand> commands);

    void ended(Outcome outcome, Bytes output, List<StepCommand> commands);
  }

  private final AwardedTask award;
  private final SeededRandom draws;
  private final Host host;
  private final List<String> program;
  private Steps steps;
  private List<StepCommand> unstored = List.of();

  /** Whether the run waits until a step is stored. */
  private boolean blocked;

  SimulatedRun(AwardedTask award, SeededRandom draws, Host host) {
    this.award = award;
    this.draws = draws;
    this.host = host;
    this.program = program(award.id());
    this.steps = Steps.of(award.steps());
  }

  /** Children and clean-ups have no steps. */
  private static List<String> program(String id) {
    return id.contains(":")
        ? List.of()
        : PROGRAMS.get(Math.floorMod(id.hashCode(), PROGRAMS.size()));
  }

  /** Runs the program's next unfinished step, or ends the run if no step is left. */
  void advance() {
    Optional<String> next = program.stream().filter(name -> !steps.hasOutcome(name)).findFirst();
    if (next.isEmpty()) {
      host.later(draws.chance(5) ? 500 : draws.below(20), this::end);
    } else if (next.get().contains(":")) {
      await(next.get());
    } else if (!unstored.isEmpty()) {
      blocked = true;
      host.stepped(unstored);
    } else {
      checkOrder(next.get());
      host.later(draws.below(20), () -> finish(next.get()));
    }
  }

  private void await(String entry) {
    List<StepCommand> commands = new ArrayList<>(unstored);
    if (entry.equals(SLEEP)) {
      commands.add(new StepCommand.StartTimer(SLEEP, 100, ""));
    } else if (entry.equals(RUN)) {
      TaskContent child = TaskContent.of(award.content().readSpec().forCleanup(), Bytes.EMPTY);
      commands.add(new StepCommand.StartChild(RUN, "child", false, child, Optional.empty()));
    }
    host.ended(Outcome.SUSPENDED, Wait.forAny(List.of(entry)).toBytes(), commands);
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
      assertFalse(stored.has(name), () -> "step " + name + " runs again: " + task.get());
      assertTrue(
          program.stream()
              .takeWhile(it -> !it.equals(name))
              .allMatch(it -> stored.has(it) || stored.has(StepNames.ENDED + it)),
          () -> "step " + name + " begins too early: " + task.get());
    }
  }

  private void finish(String name) {
    Bytes result = Bytes.utf8("done " + name);
    steps = steps.with(new Step(name, 0, result));
    unstored = List.of(new StepCommand.Store(name, result));
    advance();
  }

  private void end() {
    boolean fails = draws.chance(10);
    host.ended(
        fails ? Outcome.FAILURE : Outcome.SUCCESS,
        Bytes.utf8(fails ? "bad luck" : TaskWorkload.result(award.id())),
        unstored);
  }

  /** Continues after a step that the ledger has stored. */
  void stored(String name) {
    if (blocked && unstored.get(0).entry().equals(name)) {
      unstored = List.of();
      blocked = false;
      advance();
    }
  }

  /** Ends a run whose result is no longer wanted, if it waits for the ledger. */
  void stop() {
    if (blocked) {
      blocked = false;
      host.ended(Outcome.STEP, Bytes.EMPTY, List.of(StepCommand.Store.BEGUN));
    }
  }
}
