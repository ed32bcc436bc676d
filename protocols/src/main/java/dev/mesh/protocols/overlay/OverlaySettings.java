package dev.mesh.protocols.overlay;

/**
 * How many neighbours a peer keeps, and how long it waits for others. All peers of a mesh use
 * {@link #DEFAULT}; tests use other values.
 *
 * @param minNeighbours a peer with fewer neighbours than this is accepted even by peers that must
 *     drop a neighbour to make room; at least 3
 * @param wantedNeighbours a peer looks for more neighbours until it has this many
 * @param maxNeighbours the maximum number of neighbours of a peer
 * @param maxCandidates the number of other peers that a peer remembers
 * @param sightingsPerMessage the number of peers that one message passes on
 * @param silentRounds how many rounds a neighbour may leave unanswered before it is dropped
 * @param answerRounds how many rounds a peer waits for an answer after asking a candidate to become
 *     a neighbour
 * @param maxAge how many turns (see {@link Pace}) a candidate is remembered after any peer saw it
 */
public record OverlaySettings(
    int minNeighbours,
    int wantedNeighbours,
    int maxNeighbours,
    int maxCandidates,
    int sightingsPerMessage,
    int silentRounds,
    int answerRounds,
    int maxAge) {

  /** The largest value of {@code maxNeighbours}. */
  public static final int MAX_NEIGHBOURS = 32;

  /** The largest value of {@code sightingsPerMessage}. */
  public static final int MAX_SIGHTINGS = 100;

  /** The largest value of {@code maxAge}. */
  public static final int MAX_AGE = 10_000;

  /**
   * The settings of every peer. The figures in runtime/docs/reference/benchmarks.md rest on them.
   */
  public static final OverlaySettings DEFAULT = new OverlaySettings(3, 4, 5, 40, 8, 4, 3, 60);

  public OverlaySettings {
    require(
        minNeighbours >= 3
            && wantedNeighbours >= minNeighbours
            && maxNeighbours >= wantedNeighbours
            && maxNeighbours <= MAX_NEIGHBOURS,
        "%d, %d and %d neighbours; give 3 to %d in ascending order"
            .formatted(minNeighbours, wantedNeighbours, maxNeighbours, MAX_NEIGHBOURS));
    require(
        maxCandidates >= 2 * Math.max(maxNeighbours, PassiveView.NEAREST)
            && sightingsPerMessage >= 2
            && sightingsPerMessage <= Math.min(maxCandidates, MAX_SIGHTINGS),
        "%d candidates and %d sightings; give 2 candidates for each neighbour and at least %d, and 2 to %d sightings"
            .formatted(
                maxCandidates,
                sightingsPerMessage,
                2 * PassiveView.NEAREST,
                Math.min(maxCandidates, MAX_SIGHTINGS)));
    require(
        silentRounds >= 1 && answerRounds >= 1 && maxAge >= silentRounds && maxAge <= MAX_AGE,
        "%d silent rounds, %d answer rounds and an age of %d; give 1 or more, and an age up to %d"
            .formatted(silentRounds, answerRounds, maxAge, MAX_AGE));
  }

  private static void require(boolean condition, String violation) {
    if (!condition) {
      throw new IllegalArgumentException("overlay: " + violation);
    }
  }
}
