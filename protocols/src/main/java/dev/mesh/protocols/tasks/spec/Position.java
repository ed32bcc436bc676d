package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * The position of a task in a {@link Line}. Positions are ordered by their first three components.
 *
 * @param due when the task is due, by the clock of its line
 * @param order see {@code TaskRecord.order}
 * @param since when the task was submitted or went to the back of its line, by the steady clock
 * @param bytes the approximate size of the task
 */
public record Position(long due, long order, String id, long since, int bytes)
    implements Comparable<Position> {
  /** A position before all others. */
  public static final Position FIRST = new Position(0, 0, "", 0, 0);

  public Position dueAt(long time) {
    return new Position(time, order, id, since, bytes);
  }

  @Override
  public int compareTo(Position other) {
    if (due != other.due) {
      return Long.compare(due, other.due);
    }
    return order != other.order ? Long.compare(order, other.order) : id.compareTo(other.id);
  }

  public void writeTo(BinaryWriter out) {
    out.i64(due).i64(order).text(id).i64(since).i32(bytes);
  }

  public static Position readFrom(BinaryReader in) {
    return new Position(in.i64(), in.i64(), in.text(), in.i64(), in.i32());
  }
}
