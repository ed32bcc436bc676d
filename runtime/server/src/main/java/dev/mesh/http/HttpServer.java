package dev.mesh.http;

import dev.mesh.http.api.Problem;
import dev.mesh.http.wire.Limits;
import dev.mesh.http.wire.Listener;
import dev.mesh.protocols.discovery.HostPort;
import dev.mesh.security.PeerKeys;
import dev.mesh.served.ServedPeer;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A peer's HTTP server. It has threads of its own, so that it keeps answering while the peer
 * replaces its actor system. Thread-safe.
 */
public final class HttpServer {
  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  /** How much longer than its longest wait a request may take. */
  private static final Duration ANSWER_MARGIN = Duration.ofSeconds(30);

  private static final int WORKER_THREADS = 2;

  private final HttpSettings settings;
  private final Listener listener;
  private final CompletionStage<Void> ended;

  private HttpServer(HttpSettings settings, Listener listener, Runnable cleanUp) {
    this.settings = settings;
    this.listener = listener;
    this.ended = listener.ended().thenRun(cleanUp);
  }

  /**
   * Starts a server for {@code mesh}, and returns when it listens.
   *
   * @throws UncheckedIOException if the address cannot be bound; nothing is left running
   */
  public static HttpServer start(ServedPeer mesh, HttpSettings settings) {
    Limits limits = Limits.ofProcess(settings.maxBody(), settings.maxWait().plus(ANSWER_MARGIN));
    if (limits.connections() < Limits.MAX_CONNECTIONS) {
      LOG.warn(
          "The limit of open files lets this peer serve only {} connections; raise it to {} (ulimit -n)",
          limits.connections(),
          2 * Limits.MAX_CONNECTIONS);
    }
    return start(mesh, settings, limits);
  }

  static HttpServer start(ServedPeer mesh, HttpSettings settings, Limits limits) {
    ExecutorService threads =
        Executors.newFixedThreadPool(
            WORKER_THREADS, new DefaultThreadFactory("mesh-http-work", true));
    MeshRoutes routes = new MeshRoutes(mesh, settings, threads);
    Runnable cleanUp =
        () -> {
          routes.close();
          threads.shutdown();
        };
    try {
      var address = new InetSocketAddress(InetAddress.getByName(settings.host()), settings.port());
      var tls = settings.keys().<Supplier<SSLEngine>>map(keys -> () -> newEngine(keys));
      Listener listener =
          new Listener(
              address, tls, limits, routes::answer, MeshRoutes::isProbe, EventSources::hasSent);
      listener.releaseLongReadsWhile(mesh::isCutOff);
      return new HttpServer(settings, listener, cleanUp);
    } catch (IOException e) {
      cleanUp.run();
      throw cannotListen(settings, e);
    }
  }

  /**
   * Checks that a server could listen now.
   *
   * @throws UncheckedIOException if the address cannot be bound
   */
  public static void checkAddress(HttpSettings settings) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(InetAddress.getByName(settings.host()), settings.port()));
    } catch (IOException e) {
      throw cannotListen(settings, e);
    }
  }

  private static UncheckedIOException cannotListen(HttpSettings settings, IOException cause) {
    return new UncheckedIOException(
        ("the HTTP server cannot listen on %s:%d (%s); choose another port with --http or"
                + " mesh.http.port (0 takes a free one)")
            .formatted(settings.host(), settings.port(), cause.getMessage()),
        cause);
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
    String host = HostPort.withBrackets(settings.host());
    return "%s://%s:%s"
        .formatted(settings.keys().isPresent() ? "https" : "http", host, address().getPort());
  }

  /**
   * Returns the address that the server listens on, with the actual port if the configured port is
   * 0.
   */
  public InetSocketAddress address() {
    return listener.address();
  }

  /** Returns a stage that completes when the server has ended, by {@link #stop} or by a fault. */
  public CompletionStage<Void> ended() {
    return ended;
  }

  /** Stops the server. Running requests have 0.4 seconds to finish; new ones are refused. */
  public CompletionStage<Void> stop() {
    listener.stop(
        Problem.outcomeUnknown(
            "this peer stopped before it could answer; the request may still take effect: ask"
                + " another peer"));
    return ended;
  }
}
