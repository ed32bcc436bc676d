package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.List;

/**
 * Says whether the page of an ended task has all that an operator needs to read its history, or to
 * run it again.
 */
public final class Previews {
  /** The entries beside steps that come without hidden ones. */
  private static final List<String> PLAIN =
      List.of(StepNames.SUPERSEDED, StepNames.REPLACES, StepNames.CALL, StepNames.HANDLED);

  private Previews() {}

  /**
   * Returns whether a history has only a few short steps. A history and its previews give the same
   * answer.
   */
  public static boolean areWhole(Steps history, LedgerBounds bounds) {
    int shown = 0;
    int longest = 0;
    for (Step step : history.finished()) {
      String name = step.name();
      if (name.equals(StepNames.STATE) || name.equals(StepNames.CLEANUP)) {
        shown++;
      } else if (name.indexOf(':') < 0
          || PLAIN.contains(name)
          || name.startsWith(StepNames.ENDED + StepNames.AFTER)) {
        shown++;
        longest = Math.max(longest, step.result().length());
      } else if (!name.startsWith(StepNames.NOTE) && !name.equals(StepNames.BEGUN)) {
        return false;
      }
    }
    return shown <= bounds.previews() && longest < Steps.previewBytes(shown, bounds);
  }

  /** Returns whether a workflow would lose its payload or a part of its history on a page. */
  public static boolean wouldLose(TaskRecord task, LedgerBounds bounds) {
    Steps steps = task.steps();
    return (steps.hasBegun() || steps.hasSignals())
        && (task.content().payload().length() > TaskRecord.MAX_KEPT_PAYLOAD
            || task.content().hasPredecessors()
            || !areWhole(steps, bounds));
  }
}
