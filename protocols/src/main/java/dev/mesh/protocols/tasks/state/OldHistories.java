package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import java.util.List;

/**
 * Marks the histories of data format 4, which lack the failures that their handlers have caught.
 * The mark follows from the record alone, so a replica that migrates its rows and one that applies
 * the old entries get the same.
 */
final class OldHistories {
  private OldHistories() {}

  /** Returns a task that may run again with {@link StepNames#UPGRADED} as its last entry. */
  static TaskRow marked(TaskRow task) {
    TaskRecord record = task.record();
    Steps steps = record.steps();
    boolean hasRun =
        steps.awaits().isPresent()
            || steps.finished().stream().anyMatch(it -> StepNames.mustBeReplayed(it.name()));
    if (!hasRun || !(record.isOpen() || record.hasFailed())) {
      return task;
    }
    Step mark = new Step(StepNames.UPGRADED, record.submittedAt(), Bytes.EMPTY);
    return task.with(unmarked(record).steps().plus(mark));
  }

  /** Returns a record as data format 4 has it. */
  static TaskRecord unmarked(TaskRecord record) {
    Steps steps = record.steps();
    if (!steps.has(StepNames.UPGRADED)) {
      return record;
    }
    List<Step> others =
        steps.finished().stream().filter(it -> !it.name().equals(StepNames.UPGRADED)).toList();
    return record.withData(
        record.content().payload(), new Steps(others, steps.awaits(), steps.until()));
  }
}
