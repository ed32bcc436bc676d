package dev.mesh.peer;

import com.typesafe.config.Config;
import dev.mesh.libraries.Libraries;
import java.util.Optional;
import java.util.ServiceLoader;
import org.apache.pekko.actor.typed.ActorSystem;

/** The HTTP server for embedded peers. The module {@code mesh-server} provides it as a service. */
public interface EmbeddedServer {
  /**
   * Checks the server's settings, before the peer starts.
   *
   * @throws com.typesafe.config.ConfigException if a setting is invalid or unsafe
   * @throws java.io.UncheckedIOException if the address cannot be bound
   */
  void check(Config config);

  /** Opens the port of a peer that has started. The server stops with the actor system. */
  void start(ActorSystem<?> system, Peer peer);

  /**
   * Returns the server; empty if {@code mesh-server} is not on the class path.
   *
   * @throws IllegalStateException if a library of the server is too old
   */
  static Optional<EmbeddedServer> installed() {
    Optional<ServiceLoader.Provider<EmbeddedServer>> server =
        ServiceLoader.load(EmbeddedServer.class, EmbeddedServer.class.getClassLoader()).stream()
            .findFirst();
    server.ifPresent(found -> Libraries.checkServer());
    return server.map(ServiceLoader.Provider::get);
  }
}
