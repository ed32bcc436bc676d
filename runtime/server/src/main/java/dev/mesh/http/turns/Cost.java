package dev.mesh.http.turns;

import java.time.Duration;

/**
 * The cost of a request, or of a batch of tasks, for its team.
 *
 * @param permits how often the work counts against the team's rate
 * @param weight how much of the team's {@link Window} the work takes
 * @param longestTurn the time after which the turn passes on, although the work has not ended
 */
public record Cost(int permits, long weight, Duration longestTurn) {
  private static final int BYTES_PER_WEIGHT = 4096;

  /** A request of its own costs the peer more than a task in a batch. */
  private static final int REQUEST_WEIGHT = 2;

  /** Keeps a slow client, or a ledger that is full or has no leader, from stopping a whole team. */
  private static final Duration TURN = Duration.ofMillis(200);

  /** About the time of one write. After that, a request that waits costs the mesh nothing. */
  private static final Duration TURN_BEFORE_WAIT = Duration.ofMillis(5);

  /** Returns the cost of {@code count} tasks, which have {@code bytes} together. */
  public static Cost ofTasks(int count, long bytes) {
    return new Cost(count, Math.max(count, bytes / BYTES_PER_WEIGHT), TURN);
  }

  public static Cost ofRequest(long bytes) {
    return new Cost(1, Math.max(REQUEST_WEIGHT, bytes / BYTES_PER_WEIGHT), TURN);
  }

  public Cost withoutPermits() {
    return new Cost(0, weight, longestTurn);
  }

  /** Returns this cost for a request that may wait for an event. */
  public Cost waiting() {
    return new Cost(permits, weight, TURN_BEFORE_WAIT);
  }
}
