package dev.mesh.protocols.partition;

/**
 * The judgement on what a peer may do, with the reason if it may not write.
 *
 * @param writable whether the peer may write
 * @param leftOut whether the majority side has gone on without this peer for some time, although
 *     the peer hears a majority
 * @param why the human-readable reason for being read-only; empty if writable
 */
public record Verdict(boolean writable, boolean leftOut, String why) {
  public static final Verdict WRITABLE = new Verdict(true, false, "");

  /** The verdict until the first judgement. */
  public static final Verdict NOT_JUDGED = readOnly("it is not known yet which peers are in reach");

  public static Verdict readOnly(String why) {
    return new Verdict(false, false, why);
  }
}
