package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.simulation.Scenario.Feature;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Makes reports of every kind with fencing tokens that no longer count, as a frozen worker would
 * send them. They reach a ledger as a program's calls, in a peer's reports, and in the last entry
 * of a deposed leader, which no desk filters. {@link LogChecks} fails if one of them counts.
 */
final class StaleReports {
  private static final Bytes TEXT = Bytes.utf8("stale");
  private static final List<StepCommand> COMMANDS = List.of(new StepCommand.Store("stale", TEXT));
  private static final Wait WAIT = Wait.forSignal("stale");
  private static final Continuation CONTINUATION = new Continuation(TEXT, List.of());

  private final World world;

  StaleReports(World world) {
    this.world = world;
  }

  /** Draws an award that is over, if possible of a task that is still open. */
  private Optional<ModelTask.Award> draw(SimulatedLedger ledger, int percent) {
    if (!world.hasFaults() || !world.chance(Feature.STALE_REPORTS, percent)) {
      return Optional.empty();
    }
    boolean mustBeOpen = world.draws.chance(80);
    List<ModelTask.Award> stale =
        ledger.checks.awards.values().stream()
            .filter(it -> !it.isCurrent() && (it.task.isOpen() || !mustBeOpen))
            .toList();
    return stale.isEmpty() ? Optional.empty() : Optional.of(world.draws.pick(stale));
  }

  private Result result(ModelTask.Award award) {
    Outcome outcome = world.draws.pick(List.of(Outcome.values()));
    Bytes output =
        switch (outcome) {
          case SUSPENDED -> WAIT.toBytes();
          case CONTINUED -> CONTINUATION.toBytes();
          default -> TEXT;
        };
    boolean hasCommands = outcome == Outcome.STEP || world.draws.chance(50);
    return new Result(
        award.task.id, award.token, 0, outcome, output, hasCommands ? COMMANDS : List.of());
  }

  void call(SimulatedLedger ledger) {
    draw(ledger, 100)
        .ifPresent(award -> {
          String id = award.task.id;
          Result result = result(award);
          List<LongFunction<Call>> calls =
              List.of(
                  number -> new WorkerCall.Finish(number, result),
                  number -> new WorkerCall.ReadSteps(number, id, award.token, 0),
                  number -> new WorkerCall.Progress(number, id, award.token, Optional.of("stale")));
          world.callers.call(
              ledger,
              world.draws.pick(calls),
              answer -> assertFalse(answer instanceof Answer.Taken, "a stale report is taken"));
        });
  }

  WorkerReport addTo(WorkerReport report, SimulatedLedger ledger) {
    return draw(ledger, 10)
        .map(it ->
            new WorkerReport(
                report.worker(),
                report.bid(),
                report.held(),
                report.awardsSeen(),
                plus(report.results(), result(it)),
                plus(
                    report.running(),
                    new WorkerReport.Running(it.task.id, it.token, 1, Optional.empty())),
                plus(report.returned(), new WorkerReport.Returned(it.task.id, it.token, "stale"))))
        .orElse(report);
  }

  private static <T> List<T> plus(List<T> list, T more) {
    return Stream.concat(list.stream(), Stream.of(more)).toList();
  }

  /** Returns an entry with one stale change. */
  Optional<Bytes> entry(SimulatedLedger ledger) {
    return draw(ledger, 100)
        .map(award -> entry(award.task.id, award.token).toBytes(ledger.checks.stamp, ledger.id));
  }

  private LedgerEntry entry(String id, long token) {
    LedgerEntry entry = new LedgerEntry(256);
    List<Runnable> changes =
        List.of(
            () -> entry.add(new Change.Started(id, token, 1)),
            () -> entry.add(new Change.End(id, token, new End(Status.COMPLETED, TEXT, 0, 1))),
            () -> entry.add(new Change.Retry(id, token, "stale", 0)),
            () -> entry.add(new Change.GiveBack(id, token, true, "stale")),
            () -> entry.add(new Change.CarryOut(id, token, COMMANDS)),
            () -> entry.add(new Change.ContinueAsNew(id, token, CONTINUATION)),
            () -> entry.add(new Change.PassOn(id, token, "stale")),
            () -> entry.add(new Change.Suspend(id, token, WAIT, Long.MAX_VALUE)));
    world.draws.pick(changes).run();
    return entry;
  }
}
