package dev.mesh.protocols.placement;

import dev.mesh.protocols.PeerId;
import java.util.Set;

/**
 * A peer that runs tasks, as described by its standing bid (its current offer to run tasks). A
 * share is a fraction from 0 to 1.
 */
public interface Bidder {
  PeerId peer();

  /** Returns the kinds of tasks that the peer has handlers for. */
  Set<String> kinds();

  Set<String> capabilities();

  /** Returns whether the peer takes no new tasks of a kind, because it drains or stops. */
  default boolean isDraining(String kind) {
    return false;
  }

  /** Returns whether the peer hosts this shard of {@link HashPlacement}. */
  default boolean hosts(int shard) {
    return false;
  }

  /** Returns whether the peer can accept another task of a kind now. */
  boolean hasRoom(String kind);

  /** Returns the share of its capacity for a kind that is free. */
  double freeCapacity(String kind);

  /** Returns the peer's reputation, which other peers have observed and gossiped. */
  double reputation();

  /** Returns the peer's recent performance for a kind of task, as reported by the peer itself. */
  Performance performance(String kind);

  /** Returns the free share of processor time or memory, whichever is smaller. */
  double resources();
}
