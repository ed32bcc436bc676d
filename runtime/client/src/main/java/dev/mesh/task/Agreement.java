package dev.mesh.task;

import dev.mesh.wire.Wire;

/**
 * The rule for verified execution: a task runs at several peers, and a result counts only if enough
 * of them return exactly the same bytes.
 *
 * @param of the number of different peers that run the task, 2 to 9
 * @param matching the number of equal results that are needed; must be a majority of those peers
 */
@Wire.Described(like = "{\"of\":3,\"matching\":2}")
public record Agreement(int of, int matching) {
  /**
   * The longest suffix of a run's id. That id is the task's id, followed by a random part and a
   * number.
   */
  static final String LONGEST_RUN_SUFFIX = ":ffffffff-18";

  private static final int MAX_PEERS = 9;

  public Agreement {
    if (of < 2 || of > MAX_PEERS || matching > of || matching <= of / 2) {
      throw new InvalidTaskException(
          "%d matching results of %d cannot verify a task; use 2 to %d peers, and more than half of them, like 2 of 3"
              .formatted(matching, of, MAX_PEERS));
    }
  }
}
