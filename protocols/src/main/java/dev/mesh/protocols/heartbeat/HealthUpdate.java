package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;

/**
 * A statement about the health of a peer (SWIM, Das et al. 2002, §4.2). Of two updates on one peer,
 * the one with the higher incarnation wins. If the incarnations are equal, the update with the
 * worse health wins. So updates may arrive in any order and more than once, and all peers reach the
 * same result. Only the accused itself can raise its incarnation and so override an accusation.
 *
 * @param by the source of the update: the peer itself if it is up, otherwise its accuser
 */
public record HealthUpdate(PeerId peer, Incarnation incarnation, Health health, PeerId by) {

  boolean overrides(HealthUpdate other) {
    int order = incarnation.compareTo(other.incarnation);
    return order > 0 || (order == 0 && health.compareTo(other.health) > 0);
  }

  boolean isOfLaterLife(HealthUpdate before) {
    return incarnation.life() > before.incarnation.life();
  }

  /** Returns whether this is a suspicion of the same incarnation as {@code before}. */
  boolean isSuspicionOfSameIncarnation(HealthUpdate before) {
    return health == Health.SUSPECT && before.incarnation.equals(incarnation);
  }
}
