package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The tasks of a ledger, as its rules read and change them. Each change also updates the counts,
 * the queues and the references that follow from the task.
 */
public interface TaskStore {
  // ---- reading

  /** Returns an open or a failed task. */
  Optional<TaskRow> find(String id);

  /** Works like {@link #find}, but may leave out the payload and the history. */
  Optional<TaskRow> findBrief(String id);

  /** Returns any task that is kept, perhaps without its payload and its history. */
  Optional<TaskRecord> findRecord(String id);

  /** Returns the tasks that workers hold, and those that have changed since the checkpoint. */
  Stream<TaskRow> inHeap();

  /** Returns whether a task with this id is open, is not forgotten, or has left work behind. */
  boolean isKnown(String id);

  /** Returns the wanted id or, if another task has that one, a variant of it. */
  String freeId(String wanted);

  /** Returns a predecessor of a task that this ledger would keep, and does not know. */
  Optional<String> unknownPredecessor(TaskRow task);

  // ---- changing

  /** Returns the row of a task that is submitted now. */
  TaskRow newTask(String id, TaskContent content);

  /** Adds a {@link #newTask}. */
  void accept(TaskRow task);

  /** Replaces a task that {@link #find} has returned. */
  void replace(TaskRow before, TaskRow after);

  /** Replaces a task that may have failed, and so has its size among the {@link Failures}. */
  void replaceKept(TaskRow before, TaskRow after);

  /** Removes a failed task for good. */
  void removeFailed(TaskRow failed, boolean keepsStreams);
}
