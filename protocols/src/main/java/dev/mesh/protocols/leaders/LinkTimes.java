package dev.mesh.protocols.leaders;

import dev.mesh.protocols.PeerId;

/**
 * The round trips from one peer to another in the last minute, in milliseconds. A value is 0 while
 * there are too few samples for it. TCP repeats lost packets, so loss shows as long round trips.
 *
 * @param recent the longest of the last 5
 * @param usual the median of the last 9
 * @param often the 12th longest of the last 50, so about every fourth takes this long
 * @param rare the 4th longest of the last 50, which leaves out one outage
 */
public record LinkTimes(PeerId to, int recent, int usual, int often, int rare) {
  /** The delay that never counts against a peer. */
  static final int HARMLESS_MILLIS = 100;

  boolean isFast() {
    return Math.max(recent, rare) < HARMLESS_MILLIS;
  }
}
