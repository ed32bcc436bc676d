package dev.mesh.multijvm.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.Mesh;
import dev.mesh.protocols.Bytes;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.Replicated;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;

/**
 * A Pekko extension that replicates a {@link Tally} by pBFT, and serves it at {@code tally.port}. A
 * request's body is a command; a request without a body reads this peer's own replica.
 */
public final class TallyApplication extends AbstractExtensionId<TallyApplication>
    implements ExtensionIdProvider, Extension {
  @Override
  public TallyApplication lookup() {
    return this;
  }

  @Override
  public TallyApplication createExtension(ExtendedActorSystem system) {
    Cluster.get(system).registerOnMemberUp(() -> start(system));
    return this;
  }

  private static void start(ExtendedActorSystem system) {
    Mesh.get(Adapter.toTyped(system))
        .ready()
        .thenComposeAsync(mesh -> mesh.replicate("tally", Tally::new, Consensus.PBFT))
        .thenAcceptAsync(tally -> serve(system, tally))
        .exceptionally(failure -> {
          system.log().error(failure, "The tally has not started");
          return null;
        });
  }

  private static void serve(ExtendedActorSystem system, Replicated tally) {
    int port = system.settings().config().getInt("tally.port");
    try {
      HttpServer server =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
      server.createContext("/", exchange -> onRequest(exchange, tally));
      server.start();
      system.registerOnTermination(() -> server.stop(0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void onRequest(HttpExchange exchange, Replicated tally) throws IOException {
    Bytes body = Bytes.wrap(exchange.getRequestBody().readAllBytes());
    (body.length() == 0 ? tally.readStale(body) : tally.propose(body))
        .thenApply(Bytes::asUtf8)
        .exceptionally(Throwable::toString)
        .thenAccept(text -> reply(exchange, text));
  }

  private static void reply(HttpExchange exchange, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(200, bytes.length);
      exchange.getResponseBody().write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
