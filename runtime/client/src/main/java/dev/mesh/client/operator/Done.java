package dev.mesh.client.operator;

import java.util.List;

/** The answer to a change that an operator has asked for. */
public sealed interface Done {
  /** Tells a person the outcome and its consequences. */
  String message();

  /** An answer with nothing but its message. */
  record Note(String message) implements Done {}

  /**
   * A peer's new state in the registry.
   *
   * @param state active, draining or leaving
   */
  record PeerChange(String peer, String state, String message) implements Done {}

  /** The start or the end of a worker's drain. {@code outside} is false for a peer. */
  record WorkerChange(String worker, boolean outside, boolean drained, String message)
      implements Done {}

  /**
   * A change of a Raft group's members or leader.
   *
   * @param outcome voter, learner, removed, leader or unchanged
   */
  record GroupChange(String group, String peer, String outcome, String message) implements Done {}

  /**
   * The Raft groups that may have lost data with the forgotten peers.
   *
   * @param incomplete groups that may lack their last writes
   * @param empty groups that lost all replicas and start empty
   */
  record Forgotten(List<String> incomplete, List<String> empty, String message) implements Done {}

  /** A task that is taken out before the entry {@code index} of the ledger {@code group}. */
  record Discarded(String task, String group, long index, String message) implements Done {}

  /** A token or a key that is no longer valid. */
  record Revoked(String name, String message) implements Done {}
}
