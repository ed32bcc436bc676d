package dev.mesh.server;

import dev.mesh.Mesh;
import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.peer.Peer;
import dev.mesh.peer.operations.DiscardCheck;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Answers the HTTP server's requests to change the registry of peers. Group 0 replicates the
 * registry.
 */
final class NodeRegistry implements RegistryApi {
  private final Mesh mesh;

  NodeRegistry(Mesh mesh) {
    this.mesh = mesh;
  }

  @Override
  public CompletionStage<Recorded> leave(String peer) {
    PeerId id = find(peer);
    return record(
        new DirectoryCommand.Leave(id),
        new Recorded(
            id.value(),
            "leaving",
            id + " is leaving the mesh: its replicas are copied to other peers, then it stops"));
  }

  @Override
  public CompletionStage<Recorded> drain(String peer, boolean drained) {
    PeerId id = find(peer);
    return record(
        new DirectoryCommand.Drain(id, drained),
        new Recorded(
            id.value(),
            drained ? "draining" : "active",
            drained
                ? "%s gets no new tasks; 'mesh drain --undo %s' ends this"
                    .formatted(id, ShellWords.operand(id.toString()))
                : id + " gets new tasks again"));
  }

  @Override
  public Directory directory() {
    return Peer.get(mesh.system()).state().directory();
  }

  @Override
  public CompletionStage<Directory> holdLevel(boolean held) {
    return propose(new DirectoryCommand.HoldLevel(held))
        .thenCompose(answer -> client().latest().exceptionallyCompose(NodeRegistry::asProblem));
  }

  @Override
  public CompletionStage<Discard> discard(String task) {
    return Peer.get(mesh.system())
        .lifecycle()
        .operatorServices()
        .orElseThrow(
            () ->
                new Problem(
                    503, "starting", "this peer is starting; nothing was done; try again soon"))
        .groups()
        .overview()
        .thenApply(groups -> DiscardCheck.discardOf(task, directory(), groups))
        .exceptionallyCompose(NodeRegistry::asProblem)
        .thenCompose(it -> propose(new DirectoryCommand.DiscardTask(it)).thenApply(answer -> it));
  }

  private PeerId find(String text) {
    Directory directory = directory();
    Set<PeerId> peers = directory.peers().keySet();
    List<PeerId> found = directory.peersCalled(text);
    if (found.size() != 1) {
      String count = found.isEmpty() ? "no peer" : "more than one peer";
      throw new Problem(
          404,
          "unknown",
          "%s has the id or name '%s'; the mesh has the peers %s".formatted(count, text, peers));
    }
    return found.get(0);
  }

  private CompletionStage<Recorded> record(DirectoryCommand command, Recorded recorded) {
    return propose(command).thenApply(answer -> recorded);
  }

  private CompletionStage<DirectoryAnswer> propose(DirectoryCommand command) {
    return client()
        .propose(command)
        .exceptionallyCompose(NodeRegistry::asProblem)
        .thenApply(NodeRegistry::accepted);
  }

  private DirectoryClient client() {
    return new DirectoryClient(ReplicatedLogExtension.get(mesh.system()));
  }

  private static <T> CompletionStage<T> asProblem(Throwable failure) {
    return CompletableFuture.failedStage(NodeConsensus.problem(failure));
  }

  private static DirectoryAnswer accepted(DirectoryAnswer answer) {
    answer
        .refusal()
        .ifPresent(
            why -> {
              throw new Problem(409, "conflict", why);
            });
    return answer;
  }
}
