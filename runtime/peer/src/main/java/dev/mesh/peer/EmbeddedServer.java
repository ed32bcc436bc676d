package dev.mesh.peer;

import com.typesafe.config.Config;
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

  /** Returns the server; empty if {@code mesh-server} is not on the class path. */
  static Optional<EmbeddedServer> installed() {
    return ServiceLoader.load(EmbeddedServer.class, EmbeddedServer.class.getClassLoader())
        .findFirst();
  }
}
