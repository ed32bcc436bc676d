package dev.mesh.protocols.raft;

/** The timers of a replica. At most one timer of each kind runs at a time. */
public enum Timer {
  /**
   * Fires when a follower has not heard from its leader, or a leader has not heard from a majority.
   */
  ELECTION,
  /** Fires when the leader's next heartbeat is due. */
  HEARTBEAT,
  /** Fires when a leadership transfer has taken too long. */
  TRANSFER
}
