package dev.mesh.node;

import dev.mesh.backup.Manifest;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.peer.OperatorServices;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.RunningHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers the HTTP server's requests about backups and running handlers. */
record NodeOperations(OperatorServices services) implements OperationsApi {
  @Override
  public CompletionStage<Manifest> beginBackup() {
    return translated(services.backups().begin());
  }

  @Override
  public CompletionStage<Bytes> readBackup(String id, PeerId peer, String file, long offset) {
    return translated(services.backups().read(id, peer, file, offset));
  }

  @Override
  public void endBackup(String id) {
    services.backups().end(id);
  }

  @Override
  public CompletionStage<RunningHandler> handlerOf(PeerId peer, String task) {
    return services.healthCheck().handlerOf(peer, task);
  }

  private static <T> CompletionStage<T> translated(CompletionStage<T> stage) {
    return stage.exceptionallyCompose(
        failure -> CompletableFuture.failedStage(NodeConsensus.problem(failure)));
  }
}
