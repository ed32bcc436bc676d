package dev.mesh.http;

import dev.mesh.http.api.Problem;
import dev.mesh.http.api.RegistryApi;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The registry of a mesh in which the peer {@code last} cannot leave. */
final class FakeRegistry implements RegistryApi {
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

  private static CompletionStage<Recorded> recorded(String peer, String state) {
    return CompletableFuture.completedStage(new Recorded(peer, state, peer + " is " + state));
  }
}
