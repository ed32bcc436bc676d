package dev.mesh.statemachine;

/** The protocol by which the replicas of a {@link ReplicatedMachine} agree. */
public enum Consensus {
  /** Survives the crash of a minority. The mesh chooses the replicas, and they trust each other. */
  RAFT,

  /**
   * Survives f of 3f + 1 replicas that crash or lie. {@code mesh.pbft.trust-list} names the
   * replicas. Machines that have applied the same commands must write byte-identical snapshots.
   * {@code runtime/docs/coordination/byzantine.md} lists all differences from Raft.
   */
  PBFT
}
