package dev.mesh.http;

import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import dev.mesh.protocols.directory.InitialDirectory;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The registry of a mesh in which the peer {@code last} cannot leave. */
public final class FakeRegistry implements RegistryApi {
  @Override
  public CompletionStage<Recorded> leave(String peer) {
    return peer.equals("last")
        ? CompletableFuture.failedStage(new Problem(409, "conflict", "last is the last peer"))
        : recorded(peer, "leaving");
  }

  @Override
  public CompletionStage<Recorded> drain(String peer, boolean drained) {
    return recorded(peer, drained ? "draining" : "active");
  }

  @Override
  public Directory directory() {
    return upgrading(false);
  }

  @Override
  public CompletionStage<Directory> holdLevel(boolean held) {
    return CompletableFuture.completedStage(upgrading(held));
  }

  @Override
  public CompletionStage<Discard> discard(String task) {
    return CompletableFuture.completedStage(new Discard(new GroupId(2), 7, task));
  }

  /** Returns a mesh in which a runs a newer build than b, and c has not reported its build. */
  private static Directory upgrading(boolean held) {
    PeerId a = new PeerId("a");
    PeerId b = new PeerId("b");
    Set<PeerId> peers = Set.of(a, b, new PeerId("c"));
    FeatureLevels levels =
        FeatureLevels.BASE
            .afterReport(new Report(a, new Build("2.0", 1, 2), Report.NO_ROUND), peers)
            .afterReport(new Report(b, new Build("1.0", 1, 1), Report.NO_ROUND), peers)
            .withHold(held, peers);
    Directory initial = InitialDirectory.directory(peers, 1);
    return new Directory(1, 1, initial.peers(), initial.groups(), levels);
  }

  private static CompletionStage<Recorded> recorded(String peer, String state) {
    return CompletableFuture.completedStage(new Recorded(peer, state, peer + " is " + state));
  }
}
