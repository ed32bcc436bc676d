package dev.mesh.protocols.reputation;

import dev.mesh.protocols.heartbeat.FailureDetector;

/**
 * The behaviour that a peer can observe in another one. Each event belongs to an aspect, and has a
 * weight within that aspect.
 */
public enum ReputationEvent {
  TASK_DONE(Aspect.TASKS, true, 1),
  TASK_FAILED(Aspect.TASKS, false, 1),
  /** The peer lost a task, which now has to run again elsewhere. */
  TASK_LOST(Aspect.TASKS, false, 2),
  HEARTBEAT_ANSWERED(Aspect.HEARTBEATS, true, 0.2),
  /** A quorum has confirmed that the peer failed. */
  CONFIRMED_FAILED(Aspect.HEARTBEATS, false, 6),
  /** The peer sent a message that no correct peer sends. */
  REFUSED_MESSAGE(Aspect.CONDUCT, false, 4),
  /** The peer's result of a task differs from the one on which other peers agree. */
  WRONG_RESULT(Aspect.CONDUCT, false, 8),
  /** The peer has equivocated or forged a message in pBFT. */
  BYZANTINE_MESSAGE(Aspect.CONDUCT, false, 16),
  /** The peer suspected a live peer. The reason is often a bad link. */
  FALSE_ACCUSATION(Aspect.CONDUCT, false, 0.5),
  /**
   * The peer suspected a live peer, and has lately suspected most of the peers that it observes.
   */
  FALSE_ACCUSATION_OF_MOST(Aspect.CONDUCT, false, 1);

  /**
   * A category of events. Aspects are counted separately, so that many heartbeats do not make up
   * for failed tasks.
   */
  enum Aspect {
    TASKS(16),
    HEARTBEATS(8),
    CONDUCT(16);

    /** The largest total weight that is kept. Beyond it, new events replace old ones. */
    final double maxWeight;

    Aspect(double maxWeight) {
      this.maxWeight = maxWeight;
    }
  }

  final Aspect aspect;
  final boolean isGood;
  final double weight;

  ReputationEvent(Aspect aspect, boolean isGood, double weight) {
    this.aspect = aspect;
    this.isGood = isGood;
    this.weight = weight;
  }

  /** Returns the event that counts against the accuser. */
  public static ReputationEvent of(FailureDetector.Effect.FalseAccusation accusation) {
    return accusation.accusesMost() ? FALSE_ACCUSATION_OF_MOST : FALSE_ACCUSATION;
  }
}
