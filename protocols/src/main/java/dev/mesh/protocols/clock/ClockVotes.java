package dev.mesh.protocols.clock;

import dev.mesh.protocols.Quorum;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;

/** Picks one time from several clocks. Each clock is given as its offset, in milliseconds. */
final class ClockVotes {
  private final long[] offsets; // sorted

  /** Takes at least one clock. */
  ClockVotes(Collection<Long> offsets) {
    this.offsets = offsets.stream().mapToLong(it -> it).sorted().toArray();
  }

  /**
   * Returns the median of the largest set of clocks that agree, if that set is a majority of {@code
   * registered} peers. Of two candidates, the earlier one wins.
   */
  Optional<Long> ofMajority(int registered) {
    int bestStart = 0;
    int bestCount = 0;
    int start = 0;
    for (int end = 0; end < offsets.length; end++) {
      while (!agree(offsets[start], offsets[end])) {
        start++;
      }
      if (end - start + 1 > bestCount) {
        bestStart = start;
        bestCount = end - start + 1;
      }
    }
    return Quorum.isMajority(bestCount, registered)
        ? Optional.of(offsets[bestStart + (bestCount - 1) / 2])
        : Optional.empty();
  }

  /**
   * Returns the time to use without a majority. The time of the last majority holds while a clock
   * still agrees with it. Otherwise the earliest time wins, so that nothing expires early.
   */
  long withoutMajority(Optional<Long> lastAgreed) {
    long last = lastAgreed.orElse(offsets[0]);
    return Arrays.stream(offsets).anyMatch(it -> agree(it, last))
        ? last
        : Math.min(last, offsets[0]);
  }

  static boolean agree(long offset, long other) {
    return Math.abs(offset - other) <= MeshTime.TOLERANCE_MILLIS;
  }
}
