package dev.mesh.server;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.failures.Failures;
import dev.mesh.http.HttpServer;
import dev.mesh.http.HttpSettings;
import dev.mesh.peer.EmbeddedServer;
import dev.mesh.peer.GracefulStop;
import dev.mesh.peer.Peer;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.security.Exposure;
import dev.mesh.served.Hooks;
import dev.mesh.served.ServedPeer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link PeerServer} of an embedded peer. The server stops with the actor system, and when
 * the peer has left the mesh or has failed. The application's actor system and process keep
 * running.
 */
public final class ServerInApplication implements EmbeddedServer {
  private static final Logger LOG = LoggerFactory.getLogger(ServerInApplication.class);

  /** How long the end of the actor system waits for the port to close. */
  private static final long CLOSE_SECONDS = 5;

  @Override
  public void check(Config config) {
    HttpSettings settings = HttpSettings.of(config);
    Hooks.of(config);
    Exposure.checkEmbeddedServer(config);
    HttpServer.checkAddress(settings);
  }

  @Override
  public void start(ActorSystem<?> system, Peer peer) {
    Config config = system.settings().config();
    PeerServer server =
        new PeerServer(
            new ServedPeer(
                StoreExtension.get(system).store(),
                peer.state().self(),
                peer.events(),
                Hooks.of(config)));
    server.start(HttpSettings.of(config));
    stopWith(system, peer.stop(), server);
    LOG.info("The peer {} serves HTTP at {}", peer.state().self(), server.http().url());
    server
        .http()
        .ended()
        .thenRun(
            () -> LOG.info("The peer {} serves HTTP no longer", server.peer().health().peer()));
    // The caller may be creating the extension Mesh, so only another thread can wait for it.
    system
        .dispatchers()
        .lookup(DispatcherSelector.blocking())
        .execute(() -> serve(Mesh.get(system), peer.stop(), server));
  }

  private static void stopWith(ActorSystem<?> system, GracefulStop stop, PeerServer server) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(),
        "mesh-last-report",
        () -> server.peer().stopRecording(true).thenApply(done -> Done.getInstance()));
    shutdown.addTask(
        GracefulStop.PHASE,
        "mesh-http",
        () ->
            stop.finished()
                .thenComposeAsync(done -> stop(server, true), Thread::startVirtualThread)
                .thenApply(done -> Done.getInstance()));
    // A system can end without the coordinated shutdown, and its successor needs the port.
    Runnable close =
        () -> {
          server.peer().stopRecording(false);
          CompletableFuture.completedFuture(server)
              .thenCompose(PeerServer::stop)
              .completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS)
              .join();
        };
    try {
      system.classicSystem().registerOnTermination(close);
    } catch (RejectedExecutionException ended) {
      close.run();
    }
  }

  private static void serve(Mesh mesh, GracefulStop stop, PeerServer server) {
    server.peer().serve(mesh);
    mesh.left()
        .thenRunAsync(
            () -> {
              if (stop.hasBegun()) {
                return;
              }
              LOG.warn(
                  "The peer {} has left the mesh, and closes its HTTP port; the application should"
                      + " now terminate this actor system",
                  mesh.self());
              stop(server, true);
            },
            Thread::startVirtualThread);
    mesh.failed()
        .thenAcceptAsync(
            cause -> {
              LOG.error(
                  "The peer {} has failed, and closes its HTTP port; restart the application: {}",
                  mesh.self(),
                  Failures.describe(cause));
              stop(server, false);
            },
            Thread::startVirtualThread);
  }

  private static CompletionStage<Void> stop(PeerServer server, boolean isOrderly) {
    return server.peer().stopRecording(isOrderly).thenCompose(done -> server.stop());
  }
}
