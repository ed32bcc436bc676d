package dev.mesh.protocols.tasks.ledger;

/**
 * An open task that may not come to its end.
 *
 * @param value how full its history is, in percent and rounded down to tens; or when it was
 *     stopped, in wall clock milliseconds
 */
public record Risk(String id, String kind, long value) {
  /** The most tasks of each sort that a ledger lists. */
  public static final int MAX_LISTED = 200;
}
