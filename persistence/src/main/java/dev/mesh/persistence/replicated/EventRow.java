package dev.mesh.persistence.replicated;

import dev.mesh.protocols.Bytes;

/**
 * The row at one sequence number: an event, or a placeholder for an event that the journal had to
 * reject. The placeholders keep the sequence numbers free of gaps, so that a gap always means a
 * lost event. The first byte says whether the row is an event or a placeholder. In the row of an
 * event, the serialized event follows.
 */
public final class EventRow {
  /** Stands in the place of a rejected event. */
  static final Bytes PLACEHOLDER = Bytes.wrap(new byte[] {0});

  private static final byte EVENT = 1;

  private EventRow() {}

  /** Returns the row of a serialized event. */
  public static Bytes of(byte[] event) {
    byte[] row = new byte[1 + event.length];
    row[0] = EVENT;
    System.arraycopy(event, 0, row, 1, event.length);
    return Bytes.wrap(row);
  }

  static boolean isPlaceholder(Bytes row) {
    return row.at(0) != EVENT;
  }

  /** Returns a copy of the serialized event in a row. */
  public static byte[] event(Bytes row) {
    return row.slice(1, row.length() - 1).toArray();
  }
}
