package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.spec.Position;

/** The rows of a queue: one for each {@link Position}, in order, after a common prefix. */
public record PositionRows(BufferedRows rows, Key prefix) {
  /** Receives the positions of a scan, each with the rest of its row. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns whether the scan should continue. */
    boolean visit(Position position, BinaryReader rest);
  }

  public Key keyOf(Position position) {
    return prefix.plus(position.due()).plus(position.order()).endingIn(position.id());
  }

  /** Returns the beginning of a position's row. */
  public static BinaryWriter valueOf(Position position) {
    return new BinaryWriter(2 * Long.BYTES).i64(position.since()).i32(position.bytes());
  }

  /**
   * Visits the positions from a key on. Begin close to the first row: the store is slow to step
   * over the deleted rows before the head of a queue.
   */
  public void scan(Key from, Visitor visitor) {
    rows.scan(
        from,
        prefix.end(),
        false,
        (key, value) -> {
          BinaryReader parts = key.partsAfter(prefix);
          BinaryReader in = new BinaryReader(value);
          String id = key.endingAfter(prefix, 2);
          return visitor.visit(new Position(parts.i64(), parts.i64(), id, in.i64(), in.i32()), in);
        });
  }
}
