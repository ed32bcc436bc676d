package dev.mesh.groups.link;

/**
 * The actors of a peer that other peers send messages to. Each of them, or its {@link ActorProxy},
 * starts before the peer's first hello (its discovery message); {@link PeerRefs} says why.
 */
public enum PeerActor {
  DISCOVERY("discovery"),
  HEARTBEAT("heartbeat"),
  OVERLAY("overlay"),
  GOSSIP("gossip"),
  DIRECTORY("directory"),
  /** Receives the calls for all groups. */
  REPLICAS("replicas"),
  /** Collects the statuses of the peer's replicas. */
  STATUSES("statuses"),
  /** Answers with the address where this peer accepts streams from other replicas. */
  LINKS("links"),
  /** Serves this peer's part of a backup. */
  CHECKPOINTS("checkpoints"),
  /** Exchanges the terms for joining with actor systems that no hello reaches. */
  JOIN("join"),
  /** Answers {@code mesh doctor}. */
  INSPECTION("inspection"),
  /** Returns the state of running handlers. */
  HANDLERS("handlers"),
  /** Receives the messages for entities while their shards cannot move. */
  STAND_INS("stand-ins"),
  /** Measures round trips, and collects those of the other peers. */
  ROUND_TRIPS("round-trips"),
  /** Reports the health of this peer. */
  CONDITION("condition");

  private final String path;

  PeerActor(String path) {
    this.path = path;
  }

  /** Returns the actor's name below the peer's guardian. */
  public String path() {
    return path;
  }
}
