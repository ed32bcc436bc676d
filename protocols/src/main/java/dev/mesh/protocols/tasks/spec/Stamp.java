package dev.mesh.protocols.tasks.spec;

/**
 * The time of a log entry, by the ledger's two clocks, in milliseconds.
 *
 * @param wall mesh time, for points in time such as deadlines. It goes back when a wrong clock is
 *     corrected
 * @param steady the time for waits, such as back-off, sleeps, rates and retention. It equals wall
 *     time until that jumps, and never goes back
 */
public record Stamp(long wall, long steady) {
  public static final Stamp ZERO = new Stamp(0, 0);

  /** Returns what must be added to a steady time to get the wall time. */
  public long offset() {
    return wall - steady;
  }

  /** Returns this stamp or, if {@code time} is later by the wall clock, the stamp of that time. */
  public Stamp advancedTo(long time) {
    return time <= wall ? this : new Stamp(time, time - offset());
  }
}
