package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The part of the {@link FailureDetector} that applies updates of health: its own findings, and
 * those of other peers. It refutes accusations against this peer, and notes false ones.
 */
final class HealthLearner {
  private final PeerId self;
  private final long timeoutNanos;
  private final OwnIncarnation own;
  private final LocalHealth localHealth;
  private final HealthBroadcasts broadcasts;
  private final ObservedPeers observed;
  private final FalseAccusations accusations;
  private final List<Effect> effects;
  private ObserverRings rings = ObserverRings.NONE;

  /** Creates a learner that appends its findings to {@code effects}. */
  HealthLearner(
      PeerId self,
      long timeoutNanos,
      OwnIncarnation own,
      LocalHealth localHealth,
      HealthBroadcasts broadcasts,
      ObservedPeers observed,
      List<Effect> effects) {
    this.self = self;
    this.timeoutNanos = timeoutNanos;
    this.own = own;
    this.localHealth = localHealth;
    this.broadcasts = broadcasts;
    this.observed = observed;
    this.accusations = new FalseAccusations(timeoutNanos);
    this.effects = effects;
  }

  /** Takes over the new rings. The observed peers must have been updated before. */
  void updatePeers(ObserverRings latest) {
    rings = latest;
    accusations.retainAccusers(observed.ids());
  }

  /** Learns from a peer itself, or from discovery, that the peer is in this incarnation. */
  void meet(PeerId peer, Incarnation incarnation, long now) {
    boolean isKnown = broadcasts.latest(peer).isPresent();
    if (isKnown || observed.get(peer) != null) {
      learn(new HealthUpdate(peer, incarnation, Health.UP, peer), isKnown, now);
    }
  }

  /** Applies an update. This is the only place where the known health of a peer changes. */
  void learn(HealthUpdate update, boolean broadcast, long now) {
    PeerId id = update.peer();
    if (id.equals(self)) {
      refute(update);
      return;
    }
    Optional<HealthUpdate> before = broadcasts.latest(id);
    if (!rings.contains(id) || before.filter(it -> !update.overrides(it)).isPresent()) {
      return;
    }
    broadcasts.put(update);
    if (broadcast) {
      broadcasts.broadcast(id);
    }
    ObservedPeer peer = observed.get(id);
    if (peer != null && update.health() == Health.UP) {
      peer.markAlive(now);
    }
    if (peer != null && before.filter(update::isOfLaterLife).isPresent()) {
      peer.awaitFirstMessage();
    }
    boolean isOwnFinding = peer != null && update.by().equals(self);
    Set<PeerId> confirmedBy = isOwnFinding ? peer.confirmedBy() : Set.of();
    effects.addAll(HealthChanges.effectsOf(before, update, confirmedBy));
    effects.addAll(accusations.findRefuted(id, update.incarnation(), rings, now));
    if (peer != null && before.filter(update::isSuspicionOfSameIncarnation).isEmpty()) {
      peer.clearConfirmations();
    }
  }

  /** Remembers an accusation, and checks whether the accused peer has already refuted it. */
  void recordAccusation(PeerId accuser, HealthUpdate update, long now) {
    PeerId accused = update.peer();
    ObservedPeer peer = observed.get(accused);
    boolean isShared = peer != null && peer.silenceNanos(now) >= timeoutNanos;
    accusations.add(accuser, update, isShared);
    Optional<Incarnation> latest =
        accused.equals(self)
            ? Optional.of(own.current())
            : broadcasts.latest(accused).map(HealthUpdate::incarnation);
    latest.ifPresent(it -> effects.addAll(accusations.findRefuted(accused, it, rings, now)));
  }

  /** Refutes an accusation against this peer by raising its incarnation. */
  private void refute(HealthUpdate accusation) {
    if (!own.isAccusedBy(accusation)) {
      return;
    }
    boolean isRefutedNow = own.refute(accusation);
    if (isRefutedNow) {
      broadcasts.put(new HealthUpdate(self, own.current(), Health.UP, self));
      broadcasts.broadcast(self);
      localHealth.worsen();
    }
    own.effectOf(accusation, isRefutedNow).ifPresent(effects::add);
  }

  void declareFailed(PeerId suspect, long now) {
    Incarnation suspected = broadcasts.latest(suspect).orElseThrow().incarnation();
    learn(new HealthUpdate(suspect, suspected, Health.FAILED, self), true, now);
  }
}
