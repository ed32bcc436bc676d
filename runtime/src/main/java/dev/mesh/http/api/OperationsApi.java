package dev.mesh.http.api;

import dev.mesh.backup.Manifest;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Backups, and stack traces of running task handlers. Implementations are thread-safe and do not
 * block.
 */
public interface OperationsApi {
  CompletionStage<Manifest> beginBackup();

  CompletionStage<Bytes> readBackup(String id, PeerId peer, String file, long offset);

  void endBackup(String id);

  /**
   * Returns the stack trace of a task's handler; empty if the handler does not run at that peer.
   */
  CompletionStage<List<String>> stackOf(PeerId peer, String task);
}
