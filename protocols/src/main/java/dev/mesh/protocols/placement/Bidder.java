package dev.mesh.protocols.placement;

import dev.mesh.protocols.PeerId;
import java.util.Set;

/**
 * A worker, as described by its bid (its current offer to run tasks). A share is a fraction from 0
 * to 1.
 */
public interface Bidder {
  /** Returns the id of a peer, or the name of a program outside the mesh. */
  PeerId peer();

  /** Returns the kinds of tasks that the worker has handlers for. */
  Set<String> kinds();

  Set<String> capabilities();

  /** Returns whether the worker takes no new tasks of a kind, because it drains or stops. */
  default boolean isDraining(String kind) {
    return false;
  }

  /** Returns whether the worker hosts this shard of {@link HashPlacement}. */
  default boolean hosts(int shard) {
    return false;
  }

  /** Returns whether the worker can accept another task of a kind now. */
  boolean hasRoom(String kind);

  /** Returns the share of its capacity for a kind that is free. */
  double freeCapacity(String kind);

  /** Returns the worker's reputation, 0 to 1. */
  double reputation();

  /** Returns the worker's recent performance for a kind of task. */
  Performance performance(String kind);

  /** Returns the free share of processor time or memory, whichever is smaller. */
  double resources();

  /** Returns whether the worker has a handler and enough capabilities, and is not avoided. */
  default boolean mayRun(Requirement requirement) {
    return kinds().contains(requirement.kind())
        && CapabilityMatch.of(requirement, capabilities()).isEligible()
        && !requirement.avoided().contains(peer().value());
  }

  /** Returns what the worker's past is worth, 0 to 1, beside a rival whose runs take this long. */
  default double pastPerformance(String kind, double fastestMillis) {
    return reputation() * performance(kind).score(fastestMillis);
  }

  /** Returns a number that is lower the longer the worker has waited for a task. */
  default long turn() {
    return 0;
  }
}
