package dev.mesh.peer.operations;

import dev.mesh.memory.Change;
import dev.mesh.memory.Memory;
import dev.mesh.memory.service.MemoryService;
import dev.mesh.security.PeerKeys;
import dev.mesh.security.RevokedKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.event.Logging;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the mesh's revocations to this peer's {@link RevokedKeys}, while the actor system runs.
 */
public final class RevocationWatch {
  private static final Logger LOG = LoggerFactory.getLogger(RevocationWatch.class);

  /** Restarts are quiet, because the watch also fails whenever the peer stops. */
  private static final RestartSettings RESTARTS =
      RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(30), 0.2)
          .withLogSettings(RestartSettings.createLogSettings(Logging.DebugLevel()));

  private final ActorSystem<?> system;
  private final RevokedKeys revoked;
  private final Path dataFolder;

  private RevocationWatch(ActorSystem<?> system, RevokedKeys revoked, Path dataFolder) {
    this.system = system;
    this.revoked = revoked;
    this.dataFolder = dataFolder;
  }

  /** Starts to watch when the peer is {@code ready}. Does nothing if security is off. */
  public static void start(
      ActorSystem<?> system, MemoryService memory, Path dataFolder, CompletionStage<?> ready) {
    PeerKeys.of(system.settings().config())
        .ifPresent(keys -> {
          keys.revoked().load(dataFolder);
          RevocationWatch watch = new RevocationWatch(system, keys.revoked(), dataFolder);
          ready.thenRun(() -> watch.follow(memory.namespace(RevokedKeys.NAMESPACE)));
        });
  }

  private void follow(Memory list) {
    Executor disk = system.dispatchers().lookup(DispatcherSelector.blocking());
    RestartSource.withBackoff(
            RESTARTS,
            () ->
                list.watch("")
                    .filter(change -> change.kind() == Change.Kind.PUT)
                    .mapAsync(
                        1,
                        change -> CompletableFuture.supplyAsync(() -> revoke(change.key()), disk)))
        .runWith(Sink.ignore(), system);
  }

  private String revoke(String id) {
    try {
      revoked.revoke(id, dataFolder);
      LOG.info("This peer refuses the revoked key {}", id);
      return id;
    } catch (IOException e) {
      LOG.warn(
          "This peer refuses the revoked key {}, but cannot record that for its next start ({}); check the folder {}",
          id,
          e.toString(),
          dataFolder);
      throw new UncheckedIOException(e);
    }
  }
}
