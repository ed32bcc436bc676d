package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;

/**
 * Says whether the page of an ended task has all that an operator needs to read its history, or to
 * run it again.
 */
public final class Previews {

  private Previews() {}

  /**
   * Returns whether a history has only a few short steps. A history and its previews give the same
   * answer.
   */
  public static boolean areWhole(History history, LedgerBounds bounds) {
    int shown = 0;
    int longest = 0;
    for (HistoryEntry step : history.entries()) {
      EntryKind kind = step.kind();
      if (kind.has(Trait.SHOWN_WHOLE)) {
        shown++;
      } else if (kind.has(Trait.SELF_CONTAINED)
          || EntryKind.ENDED.kindOfSubject(step.name()) == EntryKind.AFTER) {
        shown++;
        longest = Math.max(longest, step.result().length());
      } else if (kind == EntryKind.UNCANCELLABLE || !(kind.isNote() || kind == EntryKind.BEGUN)) {
        return false;
      }
    }
    return shown <= bounds.previews() && longest < History.previewBytes(shown, bounds);
  }

  /** Returns whether a workflow would lose its payload or a part of its history on a page. */
  public static boolean wouldLose(TaskRecord task, LedgerBounds bounds) {
    History history = task.history();
    return (history.hasBegun() || history.hasSignals())
        && (task.content().payload().length() > TaskRecord.MAX_KEPT_PAYLOAD
            || task.content().hasPredecessors()
            || !areWhole(history, bounds));
  }
}
