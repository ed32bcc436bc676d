package dev.mesh.http.api;

import dev.mesh.backup.Manifest;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.RunningHandler;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Gives access to backups, and to the state of running task handlers. Implementations are
 * thread-safe and do not block.
 */
public interface OperationsApi {
  CompletionStage<Manifest> beginBackup();

  CompletionStage<Bytes> readBackup(String id, PeerId peer, String file, long offset);

  void endBackup(String id);

  /**
   * Returns snapshots of this peer's pBFT groups; empty if this peer takes no part in pBFT.
   *
   * @param groups the names of the groups; empty for all
   */
  CompletionStage<Bytes> backUpPbft(Set<String> groups);

  /** Asks a peer for the state of a task's handler. */
  CompletionStage<RunningHandler> handlerOf(PeerId peer, String task);
}
