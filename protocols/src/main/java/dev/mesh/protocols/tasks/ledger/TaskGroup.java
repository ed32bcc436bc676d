package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;

/**
 * The number of tasks in a group, by their state. The submitter of a task chooses the name of its
 * group.
 *
 * @param lastPage the page of ended tasks with the group's most recently ended task; 0 if no task
 *     has ended
 */
public record TaskGroup(
    int open, int completed, int failed, int cancelled, int expired, int lastPage) {
  public static final TaskGroup EMPTY = new TaskGroup(0, 0, 0, 0, 0, 0);

  /** Returns the group with more open tasks, or with fewer if the number is negative. */
  public TaskGroup plusOpen(int more) {
    return new TaskGroup(open + more, completed, failed, cancelled, expired, lastPage);
  }

  /** Returns the group with more tasks that have ended in this way, or with fewer. */
  public TaskGroup plusEnded(Status how, int more) {
    return new TaskGroup(
        open,
        completed + (how == Status.COMPLETED ? more : 0),
        failed + (how == Status.FAILED ? more : 0),
        cancelled + (how == Status.CANCELLED ? more : 0),
        expired + (how == Status.EXPIRED ? more : 0),
        lastPage);
  }

  /** Returns the group with the ended tasks of another one. */
  public TaskGroup plusEndedOf(TaskGroup other) {
    return plusEnded(Status.COMPLETED, other.completed)
        .plusEnded(Status.FAILED, other.failed)
        .plusEnded(Status.CANCELLED, other.cancelled)
        .plusEnded(Status.EXPIRED, other.expired);
  }

  public TaskGroup endingOn(int page) {
    return new TaskGroup(open, completed, failed, cancelled, expired, page);
  }

  public void writeTo(BinaryWriter out) {
    out.i32(open).i32(completed).i32(failed).i32(cancelled).i32(expired).i32(lastPage);
  }

  public static TaskGroup readFrom(BinaryReader in) {
    int open = in.i32();
    int completed = in.i32();
    int failed = in.i32();
    int cancelled = in.i32();
    int expired = in.i32();
    return new TaskGroup(open, completed, failed, cancelled, expired, in.i32());
  }
}
