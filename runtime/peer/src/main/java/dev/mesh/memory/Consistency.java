package dev.mesh.memory;

/** How fresh a read must be. */
public enum Consistency {
  /** The read sees every write that was acknowledged before the read began. It needs a majority. */
  LINEARIZABLE,
  /** The read sees the state of the nearest replica, which may be old. It needs no majority. */
  STALE
}
