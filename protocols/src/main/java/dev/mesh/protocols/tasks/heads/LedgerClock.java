package dev.mesh.protocols.tasks.heads;

import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Stamp;

/**
 * The leader's two clocks, see {@link Stamp}. The steady clock follows the wall clock at a fixed
 * offset. When the wall clock jumps, which the monotonic clock reveals, the offset changes instead.
 */
public final class LedgerClock {
  /** A greater difference between the progress of the two clocks is a jump. */
  private static final long JUMP_MILLIS = 250;

  private Moment latest;
  private long offset;
  private long steady;

  /**
   * Continues the steady clock of the previous leader. Only the wall clock can tell how much time
   * has passed since its last entry. If that entry seems to be from the future, no time has passed.
   */
  public LedgerClock(Stamp lastEntry, Moment now) {
    latest = now;
    steady = Math.max(lastEntry.steady(), now.wall() - lastEntry.offset());
    long behind = steady - (now.wall() - lastEntry.offset());
    offset = lastEntry.offset() - (behind > JUMP_MILLIS ? behind : 0);
  }

  public void advance(Moment now) {
    long jump = (now.wall() - latest.wall()) - (now.monotonic() - latest.monotonic());
    offset += Math.abs(jump) > JUMP_MILLIS ? jump : 0;
    steady = Math.max(steady, now.wall() - offset);
    latest = now;
  }

  public long steady() {
    return steady;
  }

  public long wall() {
    return latest.wall();
  }

  public Stamp stamp() {
    return new Stamp(wall(), steady);
  }

  /** Returns whether the wall clock has jumped since an entry was stamped. */
  public boolean hasJumpedSince(Stamp entry) {
    return Math.abs(stamp().offset() - entry.offset()) > 2 * JUMP_MILLIS;
  }
}
