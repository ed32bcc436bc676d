package dev.mesh.server;

import dev.mesh.Mesh;
import dev.mesh.backup.Manifest;
import dev.mesh.http.api.OperationsApi;
import dev.mesh.http.api.Problem;
import dev.mesh.pbft.PbftBackup;
import dev.mesh.pbft.PbftService;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.OperatorServices;
import dev.mesh.persistence.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.task.RunningHandler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers the HTTP server's requests about backups and running handlers. */
record NodeOperations(OperatorServices services, Optional<PbftService> pbft)
    implements OperationsApi {
  private static final String PBFT_REMEDY =
      "; ask another replica, or choose the pBFT groups with --pbft";

  static NodeOperations of(Mesh mesh, OperatorServices services) {
    return new NodeOperations(services, Peer.get(mesh.system()).pbft());
  }

  @Override
  public CompletionStage<Manifest> beginBackup() {
    return translated(services.backups().begin());
  }

  @Override
  public CompletionStage<Bytes> readBackup(String id, PeerId peer, String file, long offset) {
    return translated(services.backups().read(id, peer, file, offset))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedStage(
                    Failures.unwrap(failure) instanceof IllegalArgumentException invalid
                        ? Problem.invalid(invalid.getMessage())
                        : failure));
  }

  @Override
  public void endBackup(String id) {
    services.backups().end(id);
  }

  @Override
  public CompletionStage<Bytes> backUpPbft(Set<String> groups) {
    if (pbft.isEmpty() && groups.isEmpty()) {
      return CompletableFuture.completedStage(Bytes.EMPTY);
    }
    try {
      return pbft.orElseThrow(() -> new IllegalStateException("this peer takes no part in pBFT"))
          .backUp(groups)
          .thenApply(PbftBackup::toBytes)
          .exceptionally(
              failure -> {
                throw new Problem(
                    503,
                    "unavailable",
                    "a pBFT group cannot be backed up (%s)".formatted(Failures.describe(failure))
                        + PBFT_REMEDY);
              });
    } catch (IllegalStateException e) {
      throw new Problem(409, "conflict", e.getMessage() + PBFT_REMEDY);
    }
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
