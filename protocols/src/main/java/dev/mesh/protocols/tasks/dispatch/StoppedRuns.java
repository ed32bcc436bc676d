package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.UseOfSteps;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Writes what a run still reports after it has lost its task. */
public record StoppedRuns(LedgerState state, Drafts drafts, ValueReferences references) {
  /** Writes the report of a run that is over, because a clean-up may depend on it. */
  void recordLate(Result result, AfterCommit then) {
    if (state.has(Behaviour.SETTLED_CHILDREN)
        && result.outcome().isAnsweredWithTask()
        && UseOfSteps.isDeniedBy(result.commands())) {
      then.run(Verdict.STALE);
      return;
    }
    long work =
        state.findBrief(result.id()).map(TaskRow::weight).orElse(state.bounds().pageWeight());
    long ofCleanup = state.findBrief(Cleanups.idFor(result.id())).map(TaskRow::bytes).orElse(0);
    List<StepCommand> commands = new ArrayList<>(lateResultsIn(result));
    if (state.has(Behaviour.EXACT_KINDS) && result.commands().contains(StepCommand.Store.EXACT)) {
      commands.add(StepCommand.Store.EXACT);
    }
    Draft draft =
        drafts.latest(
            work + ofCleanup + commands.stream().mapToInt(StepCommand::encodedBytes).sum());
    // A clean-up must not begin because of a report from a run whose steps still work.
    boolean goesOn =
        result.outcome() == Outcome.STEP
            && result.commands().stream().anyMatch(StepCommand::isNote);
    commands.addAll(goesOn ? noEntries() : List.of());
    draft.entry.add(new Change.CarryOut(result.id(), result.token(), commands));
    draft.then(any -> then.run(Verdict.STALE));
  }

  /** Returns the late results of a report that fit into one change. */
  private List<StepCommand> lateResultsIn(Result result) {
    List<StepCommand> late = new ArrayList<>();
    long room = state.bounds().entryBytes();
    for (StepCommand.Store it : StepCommand.Store.lateResultsIn(result.commands())) {
      room -= it.value().length();
      if (state.has(Behaviour.LATE_RESULTS)
          && (room >= 0 || late.isEmpty())
          && references.refusal(it.value()).isEmpty()) {
        late.add(it);
      }
    }
    return late;
  }

  /** Returns commands that add nothing, and do not pass for the last report of a stopped run. */
  public List<StepCommand> noEntries() {
    return state.has(Behaviour.NOTES) ? List.of(StepCommand.Store.WORKING) : List.of();
  }

  /** Notes that a run no longer works, if a clean-up may depend on that. Then runs the action. */
  public void runEnded(String id, long token, Runnable then) {
    Optional<String> waiter = state.holds().waiterForRun(id, token);
    if (waiter.isEmpty()) {
      then.run();
      return;
    }
    long ofCleanup = state.findBrief(Cleanups.idFor(waiter.get())).map(TaskRow::bytes).orElse(0);
    Draft draft = drafts.latest(LedgerBounds.TOUCH_BYTES + ofCleanup);
    draft.entry.add(new Change.RunEnded(id, token));
    draft.then(verdict -> then.run());
  }
}
