package dev.mesh.protocols.overlay;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.overlay.ActiveView.Neighbour;

/**
 * Decides in which rounds a peer sends. A peer that is awake takes a turn in each round. After
 * {@value #CALM_ROUNDS} rounds without a change it rests, and takes one turn in {@value
 * #ROUNDS_PER_TURN} rounds. A change of its neighbours wakes it, and so does the failure detector.
 *
 * <p>Each peer rests on its own. A resting peer still confirms a link in each round while that
 * neighbour asks for it, so a peer that is awake never takes rest for silence.
 */
final class Pace {
  static final int CALM_ROUNDS = 20;
  static final int ROUNDS_PER_TURN = 16;

  /** How late a resting neighbour's message may be, because rounds do not begin together. */
  static final int GRACE_ROUNDS = 2;

  private final OverlaySettings settings;

  /** The round, counted from an offset, so that resting peers take their turns at other times. */
  private long round;

  private long calmRounds;
  private boolean mayRest;

  Pace(PeerId self, OverlaySettings settings) {
    this.settings = settings;
    this.round = Math.floorMod(RingPosition.of(self), ROUNDS_PER_TURN);
  }

  void allowRest(boolean isAllowed) {
    mayRest = isAllowed;
  }

  void startRound() {
    round++;
    calmRounds++;
  }

  void wake() {
    calmRounds = 0;
  }

  /** Returns whether this peer confirms all its links and shuffles in this round. */
  boolean hasTurn() {
    return !isResting() || round % ROUNDS_PER_TURN == 0;
  }

  /** Returns whether the neighbour must answer: this peer is awake, or the neighbour is overdue. */
  boolean awaitsAnswerOf(Neighbour neighbour) {
    return !isResting() || neighbour.roundsSinceMessage > ROUNDS_PER_TURN + GRACE_ROUNDS;
  }

  /** Returns whether the neighbour has asked for answers, and may still be waiting for one. */
  boolean owesAnswerTo(Neighbour neighbour) {
    return neighbour.roundsSinceLink <= settings.silentRounds();
  }

  private boolean isResting() {
    return mayRest && calmRounds > CALM_ROUNDS;
  }
}
