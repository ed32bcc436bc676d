package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;

/** Learns of committed changes to tasks, for the parts of a desk that wait for them. */
public interface TaskListener {
  /**
   * Takes the end of a task.
   *
   * @param task the task before its end, without the steps that came with its result
   * @param hasSteps whether the task may have steps
   */
  void ended(TaskRecord task, End end, boolean hasSteps);

  /** Takes the id of a task whose history, stream or replies may have changed. */
  void changed(String id);
}
