package dev.mesh.http;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.security.PeerKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.ServerBuilder;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.stream.snapshot.MaterializerState;
import scala.jdk.javaapi.FutureConverters;

/**
 * A peer's HTTP server. It runs on a small actor system of its own, outside the cluster, so that it
 * keeps answering while the peer replaces its clustered actor system. Thread-safe.
 */
public final class HttpServer {
  /** How long running requests may continue after {@link #stop}. */
  private static final Duration REQUEST_GRACE = Duration.ofMillis(400);

  /**
   * How long the last responses may take to reach their clients after {@link #REQUEST_GRACE}, on a
   * busy machine.
   */
  private static final Duration RESPONSE_GRACE = Duration.ofMillis(1_600);

  /**
   * How long {@link #stop} waits for the last bytes to be written to the sockets. If an endless
   * response such as a watch is open, the wait takes this full time.
   */
  private static final Duration FLUSH_GRACE = Duration.ofMillis(500);

  private static final long CHECK_MILLIS = 20;

  /**
   * The maximum number of open connections; further clients wait. Watches may use half of the
   * connections, see {@code mesh.memory.max-watches}.
   */
  private static final int MAX_CONNECTIONS = 4096;

  private final ActorSystem system;
  private final ServerBinding binding;

  private final HttpSettings settings;

  private HttpServer(ActorSystem system, ServerBinding binding, HttpSettings settings) {
    this.settings = settings;
    this.system = system;
    this.binding = binding;
  }

  /**
   * Occupies a server's address, so that no other process takes the address before {@link #start}.
   *
   * @throws UncheckedIOException if the address is taken, or is not an address of this machine
   */
  public static Reservation reserve(HttpSettings settings) {
    try {
      return new Reservation(
          new ServerSocket(settings.port(), 0, InetAddress.getByName(settings.host())));
    } catch (IOException e) {
      throw new UncheckedIOException(cannotBind(settings, e).getMessage(), e);
    }
  }

  /** An occupied address. A second {@code close} has no effect. */
  public record Reservation(ServerSocket socket) implements AutoCloseable {
    @Override
    public void close() {
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Starts a server for {@code mesh}. If the address cannot be bound, the stage fails with an
   * {@link IOException} that names the address, and nothing is left running.
   *
   * @param pekko settings for the server's own actor system
   * @param beforeBind runs just before the server binds, to close a {@link Reservation}
   */
  public static CompletionStage<HttpServer> start(
      MeshApi mesh, HttpSettings settings, Config pekko, Runnable beforeBind) {
    ActorSystem system = ActorSystem.create("mesh-http", pekko.withFallback(config(settings)));
    ServerBuilder plain = Http.get(system).newServerAt(settings.host(), settings.port());
    var handler = handler(new MeshRoutes(mesh, settings, system).route(), system);
    beforeBind.run();
    return settings
        .keys()
        .map(keys -> plain.enableHttps(ConnectionContext.httpsServer(() -> newEngine(keys))))
        .orElse(plain)
        .bind(handler)
        .handle(
            (binding, failure) -> {
              if (failure == null) {
                return CompletableFuture.completedFuture(new HttpServer(system, binding, settings));
              }
              IOException named = cannotBind(settings, failure);
              system.terminate();
              return system
                  .getWhenTerminated()
                  .<HttpServer>thenApply(
                      terminated -> {
                        throw new CompletionException(named);
                      })
                  .toCompletableFuture();
            })
        .thenCompose(outcome -> outcome);
  }

  /**
   * Creates the TLS engine of a connection. A client may present a peer's certificate in place of a
   * token.
   */
  private static SSLEngine newEngine(PeerKeys keys) {
    SSLEngine engine = keys.newServerEngine();
    engine.setWantClientAuth(true);
    return engine;
  }

  public String url() {
    String host = settings.host().contains(":") ? "[" + settings.host() + "]" : settings.host();
    return "%s://%s:%s"
        .formatted(settings.keys().isPresent() ? "https" : "http", host, address().getPort());
  }

  /**
   * Returns the address that the server listens on, with the actual port if the configured port is
   * 0.
   */
  public InetSocketAddress address() {
    return binding.localAddress();
  }

  /** Returns a stage that completes when the server has ended, by {@link #stop} or by a fault. */
  public CompletionStage<Void> ended() {
    return system.getWhenTerminated().thenAccept(terminated -> {});
  }

  /** Stops the server. Running requests have 0.4 seconds to finish; new ones are refused. */
  public CompletionStage<Void> stop() {
    if (system.whenTerminated().isCompleted()) {
      return ended();
    }
    CompletableFuture.delayedExecutor(REQUEST_GRACE.toMillis(), TimeUnit.MILLISECONDS)
        .execute(OpenCalls.get(system)::end);
    return binding
        .terminate(REQUEST_GRACE.plus(RESPONSE_GRACE))
        .thenCompose(
            terminated -> awaitClosedConnections(System.nanoTime() + FLUSH_GRACE.toNanos()))
        .handle((done, failure) -> null)
        .thenCompose(
            ignored -> {
              system.terminate();
              return system.getWhenTerminated();
            })
        .thenAccept(terminated -> {});
  }

  /**
   * Waits until the stream of each connection has ended. Pekko HTTP reports its termination while
   * the last responses are still on their way to the sockets, and terminating the actor system then
   * would drop those responses.
   */
  private CompletionStage<Void> awaitClosedConnections(long deadlineNanos) {
    Executor later =
        CompletableFuture.delayedExecutor(CHECK_MILLIS, TimeUnit.MILLISECONDS, system.dispatcher());
    return FutureConverters.asJava(MaterializerState.streamSnapshots(system))
        .handleAsync(
            (streams, failure) -> failure == null && streams.isEmpty(), system.dispatcher())
        .toCompletableFuture()
        .completeOnTimeout(
            false, 5 * CHECK_MILLIS, TimeUnit.MILLISECONDS) // an ended stream never replies
        .thenComposeAsync(
            areClosed ->
                areClosed || System.nanoTime() - deadlineNanos > 0
                    ? CompletableFuture.completedStage(null)
                    : awaitClosedConnections(deadlineNanos),
            later);
  }

  /**
   * Returns a handler for {@code route}. If the server stops before the route has answered, the
   * handler answers with {@link #interrupted}.
   */
  private static Function<HttpRequest, CompletionStage<HttpResponse>> handler(
      Route route, ActorSystem system) {
    OpenCalls requests = OpenCalls.get(system);
    Function<HttpRequest, CompletionStage<HttpResponse>> answers = route.handler(system);
    return request ->
        requests
            .follow(answers.apply(request), (why, uncertain) -> new IllegalStateException(why))
            .exceptionally(failure -> interrupted());
  }

  private static HttpResponse interrupted() {
    return JsonResponses.problem(
        Problem.outcomeUnknown(
            "this peer stopped before it could answer; the request may still take effect: ask"
                + " another peer"));
  }

  private static IOException cannotBind(HttpSettings settings, Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null && !(cause instanceof BindException)) {
      cause = cause.getCause();
    }
    return new IOException(
        ("the HTTP server cannot listen on %s:%d (%s); choose another port with --http or"
                + " mesh.http.port (0 takes a free one)")
            .formatted(settings.host(), settings.port(), cause.getMessage()),
        failure);
  }

  private static Config config(HttpSettings settings) {
    Duration timeout = settings.maxWait().plusSeconds(30);
    return ConfigFactory.parseMap(
            Map.ofEntries(
                Map.entry("pekko.actor.provider", "local"),
                // MeshNode stops this system itself, even while the JVM is shutting down.
                Map.entry("pekko.jvm-shutdown-hooks", "off"),
                Map.entry("pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off"),
                Map.entry("pekko.coordinated-shutdown.run-by-actor-system-terminate", "off"),
                Map.entry("pekko.loggers", List.of("org.apache.pekko.event.slf4j.Slf4jLogger")),
                Map.entry(
                    "pekko.logging-filter", "org.apache.pekko.event.slf4j.Slf4jLoggingFilter"),
                Map.entry("pekko.actor.default-dispatcher.executor", "thread-pool-executor"),
                Map.entry("pekko.actor.default-dispatcher.thread-pool-executor.fixed-pool-size", 2),
                // This system serializes nothing, and the serializers are slow to load.
                Map.entry("pekko.library-extensions", List.of()),
                Map.entry("pekko.java-flight-recorder.enabled", "off"),
                Map.entry("pekko.http.server.server-header", "mesh"),
                Map.entry("pekko.http.server.max-connections", MAX_CONNECTIONS),
                Map.entry("pekko.http.server.backlog", MAX_CONNECTIONS),
                Map.entry("pekko.http.server.raw-request-uri-header", "on"),
                Map.entry(
                    "pekko.http.server.parsing.ssl-session-attribute", settings.keys().isPresent()),
                Map.entry("pekko.http.server.request-timeout", timeout.toMillis() + "ms"),
                Map.entry("pekko.http.server.idle-timeout", 2 * timeout.toMillis() + "ms"),
                Map.entry("pekko.http.server.parsing.max-content-length", settings.maxBody())))
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }
}
