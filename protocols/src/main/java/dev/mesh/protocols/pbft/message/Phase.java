package dev.mesh.protocols.pbft.message;

/** The kinds of votes. The order is part of the binary form. */
public enum Phase {
  /** The primary gives a batch its sequence number. */
  PRE_PREPARE,
  /**
   * A backup has accepted the PRE-PREPARE, and will accept no other PRE-PREPARE for this view and
   * sequence number.
   */
  PREPARE,
  /** A replica has a prepared certificate on disk. */
  COMMIT,
  /** A replica has the state after this sequence number on disk. The view is always 0. */
  CHECKPOINT
}
