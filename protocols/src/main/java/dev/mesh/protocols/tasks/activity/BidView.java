package dev.mesh.protocols.tasks.activity;

import dev.mesh.protocols.placement.Score;

/** A worker's bid for a task, and what has become of it. */
public record BidView(WorkerName worker, Score score, Fate fate) {
  /** The order is part of the binary form. */
  public enum Fate {
    /** The worker has got the task by its placement. */
    WON,
    /** The worker has got the task because it has cached the history. */
    CACHED,
    /** The worker has room. If the task was awarded, another worker was better or had its turn. */
    FREE,
    /** The worker has no room, or does not ask for tasks now. */
    BUSY,
    /** The worker rests for this kind. */
    RESTING,
    /** The task has failed at this worker, and prefers another one. */
    FAILED_HERE,
    /** The worker's machine is hot, and a cold one has room. */
    HOT
  }
}
