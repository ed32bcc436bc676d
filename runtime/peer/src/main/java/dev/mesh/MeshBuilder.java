package dev.mesh;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.libraries.Libraries;
import dev.mesh.peer.settings.ApplicationConfig;
import dev.mesh.security.MutualTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apiguardian.api.API;

/**
 * Starts a peer with an actor system of its own, see {@link Mesh#builder}. Its values come first,
 * then system properties and {@code application.conf}, and then the defaults of a launched peer.
 * Not thread-safe.
 */
public final class MeshBuilder {
  private static final String HOST = "pekko.remote.artery.canonical.hostname";
  private static final String PORT = "pekko.remote.artery.canonical.port";
  private static final Map<String, String> DEFAULTS =
      Map.of(
          HOST, "127.0.0.1", "mesh.data-dir", "mesh-data", "pekko.jvm-exit-on-fatal-error", "off");

  /** Lets a TERM signal stop the peer in good order. */
  private static final Map<String, String> ON_TERM =
      Map.of(
          "pekko.jvm-shutdown-hooks",
          "on",
          "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook",
          "on");

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration END_TIMEOUT = Duration.ofSeconds(10);

  private Config own = ConfigFactory.empty();

  MeshBuilder(Path folder) {
    set("mesh.data-dir", folder.toString());
  }

  /**
   * Names peers of the mesh.
   *
   * @param expect the number of peers that found the mesh together; 0 to join an existing one
   * @param seeds their addresses, as {@code host:port}
   */
  public MeshBuilder seeds(int expect, String... seeds) {
    return set("mesh.expect", expect).set("mesh.seeds", List.of(seeds));
  }

  /** Sets the address at which other peers reach this one. The default is 127.0.0.1. */
  public MeshBuilder host(String host) {
    return set(HOST, host);
  }

  /** Sets the port for other peers. The default is 7600, or a free one for a peer without seeds. */
  public MeshBuilder port(int port) {
    return set(PORT, port);
  }

  /** Serves HTTP and the page. This needs {@code mesh-server} on the class path. */
  public MeshBuilder httpPort(int port) {
    return set("mesh.http.port", port);
  }

  /** Turns on TLS, with a file from {@code mesh keys}. */
  public MeshBuilder keys(Path file) {
    return set("mesh.security.keys", file.toString());
  }

  /** Sets any other key of {@code reference.conf}, such as {@code mesh.zone}. */
  public MeshBuilder set(String key, Object value) {
    own = ConfigFactory.parseMap(Map.of(key, value), "Mesh.builder").withFallback(own);
    return this;
  }

  /**
   * Starts the peer. Without seeds, this waits until the peer is ready, for up to a minute. With
   * seeds it does not, because the others may start later; see {@link Mesh#ready}.
   *
   * @throws RuntimeException like {@link Mesh#get}; nothing is left running
   */
  public Mesh start() {
    Libraries.checkPeer(); // Pekko would fail first, without naming the version
    ClassLoader loader =
        Objects.requireNonNullElse(
            Thread.currentThread().getContextClassLoader(), getClass().getClassLoader());
    Config given =
        own.withFallback(ConfigFactory.defaultOverrides())
            .withFallback(ApplicationConfig.load(loader))
            .withFallback(ConfigFactory.parseMap(ON_TERM));
    boolean isAlone = complete(given, loader).getList("mesh.seeds").isEmpty();
    Config withPort = isAlone ? given.withFallback(ConfigFactory.parseMap(Map.of(PORT, 0))) : given;
    ActorSystem<?> system =
        ActorSystem.create(Behaviors.empty(), "mesh", complete(withPort, loader));
    try {
      Mesh mesh = Mesh.get(system).owningSystem();
      if (isAlone) {
        awaitReady(mesh);
      }
      return mesh;
    } catch (RuntimeException e) {
      stop(system);
      throw e;
    }
  }

  private static void awaitReady(Mesh mesh) {
    CompletableFuture<Object> first =
        CompletableFuture.anyOf(
            mesh.ready().toCompletableFuture(), mesh.failed().toCompletableFuture());
    if (first.completeOnTimeout(mesh, READY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join()
        instanceof Throwable failure) {
      throw new IllegalStateException("the peer cannot start: " + failure.getMessage(), failure);
    }
  }

  /** Adds the defaults of a peer that has an actor system of its own. */
  @API(status = API.Status.INTERNAL)
  public static Config complete(Config given, ClassLoader loader) {
    Config config =
        given
            .withFallback(ConfigFactory.parseMap(DEFAULTS, "the defaults of a started peer"))
            .withFallback(ConfigFactory.parseResources(loader, "mesh-node.conf"))
            .withFallback(ConfigFactory.defaultReferenceUnresolved(loader))
            .resolve();
    List<String> seeds = config.getStringList("mesh.seeds");
    if (!given.hasPath(HOST)
        && !seeds.stream().allMatch(it -> it.matches("(localhost:|127\\.).*"))) {
      throw new ConfigException.Generic(
          "the seeds %s cannot reach this peer at 127.0.0.1; set %s".formatted(seeds, HOST));
    }
    return MutualTls.applyTo(config);
  }

  /** Blocks until running handlers and the peer have ended. Each of Pekko's phases has a bound. */
  @API(status = API.Status.INTERNAL)
  public static void stop(ActorSystem<?> system) {
    if (!system.whenTerminated().isCompleted()) {
      // An actor that has thrown a fatal error may never stop, and its system then never ends.
      CompletableFuture<Done> ended = system.getWhenTerminated().toCompletableFuture().copy();
      CoordinatedShutdown.get(system)
          .runAll(CoordinatedShutdown.unknownReason())
          .whenComplete((done, failure) ->
              ended.completeOnTimeout(Done.done(), END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
      ended.join();
    }
  }
}
