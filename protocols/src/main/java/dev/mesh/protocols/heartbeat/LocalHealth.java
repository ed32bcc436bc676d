package dev.mesh.protocols.heartbeat;

/**
 * A score of how likely it is that this peer is slow, rather than the peers that it observes: the
 * local health multiplier of Lifeguard (Dadgar et al. 2017, §IV.A). The score rises when most
 * exchanges (a ping and its answer) fail, when this peer's tick was late, and when it had to refute
 * an accusation. It falls when most exchanges succeed. The detector waits for score + 1 time-outs
 * before it suspects a peer.
 *
 * <p>In Lifeguard, a peer has one exchange in an interval, and each exchange changes the score.
 * Here, a peer has several exchanges in an interval, so the majority of them decides: one failed
 * peer says nothing about the detector.
 */
final class LocalHealth {
  private int score;

  /** Raises the score, because this peer was late or had to refute an accusation. */
  void worsen() {
    score = Math.min(HeartbeatSettings.MAX_LOCAL_HEALTH, score + 1);
  }

  /**
   * Updates the score from the exchanges of the interval that has just ended.
   *
   * @param answered how many observed peers were heard
   * @param missed how many observed peers have not answered, not counting peers that are already
   *     suspected or failed
   */
  void endInterval(long answered, long missed) {
    if (missed > answered) {
      worsen();
    } else if (answered > missed) {
      score = Math.max(0, score - 1);
    }
  }

  /**
   * Returns the score: 0 if this peer is healthy, at most {@link
   * HeartbeatSettings#MAX_LOCAL_HEALTH}.
   */
  int score() {
    return score;
  }
}
