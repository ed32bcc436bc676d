package dev.mesh.protocols.simulation;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.heartbeat.FailureDetector;

/** A simulated process with its failure detector. Times are nanoseconds of virtual time. */
final class SimulatedDetector {
  final PeerId id;
  FailureDetector detector;
  long life = 1;
  boolean crashed;
  long sent;
  long received;

  private final boolean slow;
  private long stalledFrom = Long.MAX_VALUE;
  private long stalledUntil = Long.MIN_VALUE;

  SimulatedDetector(PeerId id, boolean slow) {
    this.id = id;
    this.slow = slow;
  }

  void freeze(long from, long until) {
    stalledFrom = from;
    stalledUntil = until;
  }

  boolean isStalled(long now) {
    return now >= stalledFrom && now < stalledUntil;
  }

  /**
   * Returns when the process handles an event that arrives at {@code now}. A slow process works and
   * stalls in turn, as in the experiments of Lifeguard (Dadgar et al. 2017, §V).
   */
  long readyAt(long now, Stalls stalls, RandomSource random) {
    while (slow && now >= stalledUntil) {
      long worksUntil = Math.max(now - stalls.longestWork(), stalledUntil);
      stalledFrom = worksUntil + random.between(1, stalls.longestWork());
      stalledUntil = stalledFrom + random.between(stalls.shortest(), stalls.longest());
    }
    return isStalled(now) ? stalledUntil : now;
  }

  /** How long slow processes work and stall, in nanoseconds. */
  record Stalls(long longestWork, long shortest, long longest) {}
}
