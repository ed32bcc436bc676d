package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Steps.Step;

/** The {@link Changes} that old logs and backups have, and that no leader writes. */
public interface OldChanges {
  /**
   * Begins an entry that has only a wall time: an entry of data format 4, or of a restore. Replicas
   * migrate at different indexes, so such an entry must not change what a migration cannot know.
   */
  void beginUnstamped(long wallMillis);

  /** Stores a finished step. Only entries of data format 4 have this change. */
  Verdict step(String id, long token, Step step);

  /** Makes all later fencing tokens higher than {@code floor}, after a restore. */
  Verdict raiseTokens(long floor);
}
