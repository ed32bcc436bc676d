package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides what a detector declares when it learns something new about a peer's health. */
final class HealthChanges {
  private HealthChanges() {}

  /**
   * Returns the effects of replacing {@code before} by {@code update}. If the peer has started
   * again, its earlier life (the previous run of its process) is declared failed first. A failure
   * is declared each time; any other state is declared only when the health changes.
   *
   * @param before empty if nothing was known about the peer
   * @param confirmedBy the observers that agree, if this peer declares the failure itself
   */
  static List<Effect> effectsOf(
      Optional<HealthUpdate> before, HealthUpdate update, Set<PeerId> confirmedBy) {
    List<Effect> effects = new ArrayList<>();
    PeerId peer = update.peer();
    Incarnation incarnation = update.incarnation();
    boolean isNewLife =
        before.filter(it -> it.incarnation().life() == incarnation.life()).isEmpty();
    if (isNewLife && before.filter(it -> it.health() != Health.FAILED).isPresent()) {
      effects.add(new Effect.PeerFailed(peer, before.get().incarnation(), update.by(), Set.of()));
    }
    boolean hasChanged = isNewLife || before.get().health() != update.health();
    if (update.health() == Health.FAILED) {
      effects.add(new Effect.PeerFailed(peer, incarnation, update.by(), confirmedBy));
    } else if (hasChanged && update.health() == Health.SUSPECT) {
      effects.add(new Effect.PeerSuspected(peer, incarnation, update.by()));
    } else if (hasChanged) {
      effects.add(new Effect.PeerAlive(peer, incarnation));
    }
    return effects;
  }
}
