package dev.mesh.task.schedule.rules;

/** A change of a {@link ScheduleTable}. The events of one decision are stored all or not at all. */
public sealed interface Event {

  /** A schedule was added or replaced. A replaced schedule keeps its runs, and stays paused. */
  record Defined(String name, Definition definition, Cursor cursor) implements Event {}

  record Removed(String name) implements Event {}

  record Paused(String name, boolean paused) implements Event {}

  record Moved(String name, Cursor cursor) implements Event {}

  record Begun(String name, Run run) implements Event {}

  record Ended(String name, Run run) implements Event {}

  /** A schedule of data format 4 was copied from the shared memory. */
  record Adopted(Entry entry) implements Event {}

  /** All schedules of data format 4 are adopted, and their old form is deleted. */
  record TookOver() implements Event {}
}
