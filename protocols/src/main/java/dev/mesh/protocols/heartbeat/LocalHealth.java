package dev.mesh.protocols.heartbeat;

/**
 * How far a detector distrusts itself: the local health multiplier of Lifeguard (Dadgar et al.
 * 2017, §IV.A). The score rises when most exchanges (a ping and its answer) fail, when this peer's
 * tick was late, and when it had to refute an accusation. It falls when most exchanges succeed. The
 * detector waits for score + 1 time-outs before it suspects a peer.
 *
 * <p>In Lifeguard, a peer has one exchange in an interval, and each changes the score. Here, a peer
 * has several, so the majority decides: one failed peer says nothing about the detector.
 */
final class LocalHealth {
  private int score;

  /** Raises the score, because this peer was late or had to refute an accusation. */
  void worsen() {
    score = Math.min(HeartbeatSettings.MAX_LOCAL_HEALTH, score + 1);
  }

  /**
   * Judges the exchanges of an interval.
   *
   * @param answered how many observed peers were heard
   * @param missed how many observed peers owe an answer, without those that were accused before
   */
  void endInterval(long answered, long missed) {
    if (missed > answered) {
      worsen();
    } else if (answered > missed) {
      score = Math.max(0, score - 1);
    }
  }

  /**
   * Returns the score: 0 if this peer is well, at most {@link HeartbeatSettings#MAX_LOCAL_HEALTH}.
   */
  int score() {
    return score;
  }
}
