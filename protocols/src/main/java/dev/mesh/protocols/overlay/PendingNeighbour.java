package dev.mesh.protocols.overlay;

/** A candidate that was asked to become a neighbour and has not answered yet. */
final class PendingNeighbour {
  /** Why the candidate was asked. */
  enum Purpose {
    /**
     * The candidate is nearer on the ring than the present neighbours, and may replace another
     * neighbour.
     */
    RING,
    /** The candidate is in another zone, and may replace a neighbour in this peer's zone. */
    OTHER_ZONE,
    /** This peer has too few neighbours. */
    MORE
  }

  final Candidate candidate;
  final Purpose purpose;

  /** The number of rounds since the candidate was first asked. */
  int rounds;

  PendingNeighbour(Candidate candidate, Purpose purpose) {
    this.candidate = candidate;
    this.purpose = purpose;
  }
}
