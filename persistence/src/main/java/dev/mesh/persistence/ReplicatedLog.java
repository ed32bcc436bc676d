package dev.mesh.persistence;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.concurrent.CompletionStage;

/**
 * The interface to the replicated groups, for commands and queries. The runtime implements it over
 * Raft and registers it with {@link ReplicatedLogExtension}. Thread-safe; no method blocks.
 *
 * <p>Stages fail only with {@link ReplicatedLogException}, which says whether the outcome is known.
 * Every stage completes eventually, because an implementation gives up after {@code
 * mesh.replication.call-timeout}.
 */
public interface ReplicatedLog {

  /**
   * Proposes a command to a group. The stage completes with the state machine's answer, once the
   * command is on disk at a majority and applied. An implementation may propose the command again
   * after an unknown outcome, so commands must be idempotent.
   */
  CompletionStage<Applied> propose(GroupId group, Bytes command);

  /**
   * Proposes a command that must not be applied twice. After an unknown outcome it is not proposed
   * again: the stage fails with {@code OUTCOME_UNKNOWN}. An implementation that never applies a
   * command twice can keep this default.
   */
  default CompletionStage<Applied> proposeOnce(GroupId group, Bytes command) {
    return propose(group, command);
  }

  /**
   * Returns a log index that covers every command acknowledged before this call. Pass this index to
   * {@link #query} for a linearizable read.
   */
  CompletionStage<Long> readIndex(GroupId group);

  /**
   * Queries a replica that has applied the log up to {@code atLeast}, preferably the replica on
   * this peer. Query and answer are in the state machine's own format.
   */
  CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query);

  /** The state machine's answer to a command, and the index of that command. */
  record Applied(long index, Bytes answer) {}
}
