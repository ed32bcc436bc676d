package dev.mesh.groups.link;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.security.ConnectionLimiter;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import scala.Option;

/**
 * Secures the streams between replicas exactly as Pekko secures its remoting. With {@code
 * pekko.remote.artery.transport = tls-tcp}, the same provider creates the TLS engines for both, so
 * keys, trusted certificates and their rotation are configured once. Thread-safe.
 */
public interface LinkTls {
  /** Leaves streams unencrypted. */
  LinkTls NONE =
      new LinkTls() {
        @Override
        public ServerBootstrap newServer(EventLoopGroup loop) {
          return new ServerBootstrap().group(loop);
        }

        @Override
        public void serve(SocketChannel channel) {}

        @Override
        public void connect(SocketChannel channel, String host, int port) {}
      };

  /** Prepares the server for the streams of other peers. */
  default ServerBootstrap newServer(EventLoopGroup loop) {
    return ConnectionLimiter.newServer(loop);
  }

  /** Secures a stream that another peer has opened. */
  void serve(SocketChannel channel);

  /** Secures a stream that this peer opens. */
  void connect(SocketChannel channel, String host, int port);

  /**
   * Returns an instance with the same TLS settings as the actor system's remoting.
   *
   * @throws ConfigException if the configured provider of TLS engines cannot be created
   */
  static LinkTls of(ActorSystem system) {
    Config artery = system.settings().config().getConfig("pekko.remote.artery");
    if (!artery.getString("transport").equals("tls-tcp")) {
      return NONE;
    }
    String name = artery.getString("ssl.ssl-engine-provider");
    try {
      return with(
          Class.forName(name)
              .asSubclass(SSLEngineProvider.class)
              .getConstructor(ActorSystem.class)
              .newInstance(system));
    } catch (ReflectiveOperationException e) {
      throw new ConfigException.BadValue(
          "pekko.remote.artery.ssl.ssl-engine-provider", name + " cannot be created", e);
    }
  }

  /**
   * Returns a thread for the cryptography of incoming handshakes, so that unauthenticated clients
   * cannot delay the replicas. A connection is closed if too many handshakes are waiting. The
   * thread ends when it is idle.
   */
  private static Executor handshakeThread() {
    return new ThreadPoolExecutor(
        0,
        1,
        5,
        TimeUnit.SECONDS,
        new ArrayBlockingQueue<>(256),
        new DefaultThreadFactory("mesh-handshakes", true));
  }

  private static LinkTls with(SSLEngineProvider engines) {
    Executor handshakes = handshakeThread();
    return new LinkTls() {
      @Override
      public void serve(SocketChannel channel) {
        String host = channel.localAddress().getHostString();
        SSLEngine engine = engines.createServerSSLEngine(host, channel.localAddress().getPort());
        String client = channel.remoteAddress().getHostString();
        secure(
            channel,
            new SslHandler(engine, handshakes),
            session -> engines.verifyServerSession(client, session));
      }

      @Override
      public void connect(SocketChannel channel, String host, int port) {
        SSLEngine engine = engines.createClientSSLEngine(host, port);
        secure(
            channel, new SslHandler(engine), session -> engines.verifyClientSession(host, session));
      }
    };
  }

  /** Adds TLS to a channel. After the handshake the provider may still refuse the session. */
  @SuppressWarnings("FutureReturnValueIgnored") // nobody waits until the channel is closed
  private static void secure(
      SocketChannel channel, SslHandler handler, Function<SSLSession, Option<Throwable>> verify) {
    handler
        .handshakeFuture()
        .addListener(done -> {
          if (done.isSuccess() && verify.apply(handler.engine().getSession()).isDefined()) {
            channel.close();
          }
        });
    channel.pipeline().addLast(handler);
  }
}
