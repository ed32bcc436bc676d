package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.Optional;

/** This peer's own incarnation, which it raises to refute accusations. */
final class OwnIncarnation {
  private Incarnation current;

  /** The highest incarnation of this peer that was declared failed, as far as it knows. */
  private Optional<Incarnation> declaredFailed = Optional.empty();

  OwnIncarnation(long life) {
    current = Incarnation.first(life);
  }

  Incarnation current() {
    return current;
  }

  /**
   * Returns whether the update accuses this peer in its present life (the current run of its
   * process).
   */
  boolean isAccusedBy(HealthUpdate update) {
    return update.health() != Health.UP && update.incarnation().life() == current.life();
  }

  /** Refutes the accusation and returns true, or returns false if it was already refuted. */
  boolean refute(HealthUpdate accusation) {
    boolean isNew = accusation.incarnation().compareTo(current) >= 0;
    if (isNew) {
      current = accusation.incarnation().next();
    }
    return isNew;
  }

  /**
   * Returns the effect that the detector emits after an accusation against this peer. When this
   * peer first learns that it was declared failed, the result is {@code FailureRefuted}, even if
   * the peer has already refuted the suspicion.
   */
  Optional<Effect> effectOf(HealthUpdate accusation, boolean isRefutedNow) {
    if (isFirstNewsOfFailure(accusation)) {
      return Optional.of(new Effect.FailureRefuted(accusation.incarnation(), accusation.by()));
    }
    return isRefutedNow
        ? Optional.of(new Effect.SuspicionRefuted(accusation.incarnation(), accusation.by()))
        : Optional.empty();
  }

  private boolean isFirstNewsOfFailure(HealthUpdate accusation) {
    Incarnation accused = accusation.incarnation();
    boolean isFirst =
        accusation.health() == Health.FAILED
            && declaredFailed.filter(known -> known.compareTo(accused) >= 0).isEmpty();
    if (isFirst) {
      declaredFailed = Optional.of(accused);
    }
    return isFirst;
  }
}
