package dev.mesh.protocols.majority;

import dev.mesh.protocols.PeerId;
import java.util.HashMap;
import java.util.Map;

/**
 * A model of TCP's back-off. A connection that has lost packets carries nothing until its first
 * retransmission after the repair, and the time between retransmissions doubles. A connection that
 * was replaced during the cut works at once. Times are milliseconds.
 */
final class StalledConnections {
  private static final long FIRST_PAUSE = 200;
  private static final long MAX_PAUSE = 120_000;

  private record Direction(PeerId from, PeerId to) {}

  private record Stall(long since, long until) {
    Stall repairedAt(long now) {
      long next = since;
      for (long pause = FIRST_PAUSE; next < now; pause = Math.min(MAX_PAUSE, 2 * pause)) {
        next += pause;
      }
      return new Stall(since, Math.min(until, next));
    }
  }

  private final Map<Direction, Stall> stalls = new HashMap<>();

  void onCut(PeerId from, PeerId to, long now) {
    Direction direction = new Direction(from, to);
    long since = isStalled(from, to, now) ? stalls.get(direction).since() : now;
    stalls.put(direction, new Stall(since, Long.MAX_VALUE));
  }

  void onRepair(long now) {
    stalls.replaceAll((direction, stall) -> stall.repairedAt(now));
  }

  void replace(PeerId from, PeerId to) {
    stalls.remove(new Direction(from, to));
  }

  void replaceAllOf(PeerId from) {
    stalls.keySet().removeIf(direction -> direction.from().equals(from));
  }

  boolean isStalled(PeerId from, PeerId to, long now) {
    Stall stall = stalls.get(new Direction(from, to));
    return stall != null && now < stall.until();
  }
}
