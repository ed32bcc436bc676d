package dev.mesh.protocols.clock;

/** The two clocks of this peer, read at the same moment. */
public record OwnClocks(long monotonicMillis, long wallMillis) {
  /** Returns the wall clock minus the monotonic clock. Only a jump of the wall clock changes it. */
  public long offsetMillis() {
    return wallMillis - monotonicMillis;
  }
}
