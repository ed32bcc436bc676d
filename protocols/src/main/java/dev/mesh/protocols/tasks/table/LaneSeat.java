package dev.mesh.protocols.tasks.table;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * Where a task stands with its lane, and how it takes the permits of several limits.
 *
 * @param takesAtOnce whether the task takes all its permits with its award. It then waits in the
 *     queue of its last limit, and holds nothing. Otherwise it takes one after the other
 * @param shift so many limits have moved from the front of the task's list to its end
 * @param setbacks how often the task has been first in line for one limit, and found another full
 */
public record LaneSeat(Stage stage, boolean takesAtOnce, int shift, int setbacks) {
  public static final LaneSeat NONE = new LaneSeat(Stage.NONE, false, 0, 0);

  private static final long FIRST_PATIENCE_MILLIS = 250;

  /** With so many setbacks, the patience has its greatest length. */
  public static final int MAX_SETBACKS = 7;

  /** The order is part of the binary form. */
  public enum Stage {
    /** The task uses no lane. */
    NONE,
    /** The task joins its lane when it is due. */
    OUTSIDE,
    INSIDE
  }

  public LaneSeat at(Stage next) {
    return new LaneSeat(next, takesAtOnce, shift, setbacks);
  }

  public LaneSeat shiftedBy(int next) {
    return new LaneSeat(stage, takesAtOnce, next, setbacks);
  }

  /** Returns how long a task keeps some permits while it waits for others. */
  long patienceMillis() {
    return stage == Stage.INSIDE
        ? Math.min(Seat.UNUSED_MILLIS, FIRST_PATIENCE_MILLIS << setbacks)
        : Seat.UNUSED_MILLIS;
  }

  void writeTo(BinaryWriter out) {
    out.constant(stage).flag(takesAtOnce).u8(shift).u8(setbacks);
  }

  static LaneSeat readFrom(BinaryReader in) {
    return new LaneSeat(in.constant(Stage.values()), in.flag(), in.u8(), in.u8());
  }
}
