package dev.mesh.server;

import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.served.ServedPeer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP server of a peer. Thread-safe.
 *
 * <p>The owner calls {@link #start}, then {@link ServedPeer#serve} for each actor system, and at
 * the end {@link ServedPeer#stopRecording} and {@link #stop}.
 */
public final class PeerServer {
  private final ServedPeer peer;
  private volatile HttpServer http; // null until the server listens
  private CompletionStage<Void> stopped; // null until stop

  public PeerServer(ServedPeer peer) {
    this.peer = peer;
  }

  /**
   * Opens the port, and begins to record metrics.
   *
   * @throws java.io.UncheckedIOException if the address cannot be bound
   */
  public void start(HttpSettings settings) {
    http = HttpServer.start(peer, settings);
    peer.startRecording();
  }

  /** Closes the port. The stage completes when the running requests have been answered. */
  public synchronized CompletionStage<Void> stop() {
    if (stopped == null) {
      peer.suspend("the peer is stopping");
      stopped = http == null ? CompletableFuture.completedStage(null) : http.stop();
    }
    return stopped;
  }

  /** Returns the HTTP server, after {@link #start}. */
  public HttpServer http() {
    return http;
  }

  public ServedPeer peer() {
    return peer;
  }
}
