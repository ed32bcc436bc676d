package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;

/**
 * The number of tasks in a group, by their state. The submitter of a task chooses the name of its
 * group.
 *
 * @param lastPage the page of {@link EndedTasks} with the group's most recently ended task; 0 if no
 *     task has ended
 */
public record TaskGroup(
    int open, int completed, int failed, int cancelled, int expired, int lastPage) {
  public static final TaskGroup EMPTY = new TaskGroup(0, 0, 0, 0, 0, 0);

  /** Returns the group with one more open task; {@code group} is null before its first task. */
  static TaskGroup opened(TaskGroup group) {
    TaskGroup old = group == null ? EMPTY : group;
    return old.with(1, Status.COMPLETED, 0, old.lastPage);
  }

  TaskGroup ended(Status how, int page) {
    return with(-1, how, 1, page);
  }

  /** Returns the group after a failed task was opened again. */
  static TaskGroup reopened(TaskGroup group) {
    return group == null ? opened(null) : group.with(1, Status.FAILED, -1, group.lastPage);
  }

  private TaskGroup with(int moreOpen, Status how, int more, int page) {
    return new TaskGroup(
        open + moreOpen,
        completed + (how == Status.COMPLETED ? more : 0),
        failed + (how == Status.FAILED ? more : 0),
        cancelled + (how == Status.CANCELLED ? more : 0),
        expired + (how == Status.EXPIRED ? more : 0),
        page);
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
