package dev.mesh.protocols.tasks.ledger;

/**
 * A kind that loses tasks before the retention that a user has named, or soon will.
 *
 * @param isCrowded whether the space for its ended tasks is nearly full
 * @param deleted its tasks that are missing and whose ids are known; 0 unless one of them was
 *     deleted in the last day
 * @param hasLostIds whether the space for these ids has run out in the last day, too
 */
public record RetentionRisk(String kind, boolean isCrowded, long deleted, boolean hasLostIds) {

  /** Adds up the risks of one kind in two ledgers. */
  public RetentionRisk plus(RetentionRisk other) {
    return new RetentionRisk(
        kind,
        isCrowded || other.isCrowded,
        deleted + other.deleted,
        hasLostIds || other.hasLostIds);
  }
}
