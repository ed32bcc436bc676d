package dev.mesh.node;

import dev.mesh.backup.Manifest;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.Problem;
import dev.mesh.pbft.PbftService;
import dev.mesh.peer.OperatorServices;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.RunningHandler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers the HTTP server's requests about backups and running handlers. */
record NodeOperations(OperatorServices services, Optional<PbftService> pbft)
    implements OperationsApi {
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
  public CompletionStage<Bytes> backUpPbft() {
    if (pbft.isEmpty()) {
      return CompletableFuture.completedStage(Bytes.EMPTY);
    } else if (!pbft.get().isReplica()) {
      throw new Problem(
          409, "conflict", "this peer holds no pBFT replica; ask a replica, or add --skip-pbft");
    }
    return pbft.get()
        .backUp()
        .handle(
            (backup, failure) -> {
              if (failure != null) {
                throw new Problem(
                    503,
                    "unavailable",
                    "a pBFT group does not answer; check 'mesh status', or add --skip-pbft");
              }
              return backup.toBytes();
            });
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
