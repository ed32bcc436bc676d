package dev.mesh.cli.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.groups.link.LinkTransport;
import dev.mesh.security.ConnectionLimiter;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;

/**
 * A TCP proxy that puts a {@link ConnectionLimiter} in front of a secure peer's remoting. Pekko
 * does not limit connections, and sets up each connection on the threads that also carry the mesh's
 * messages. Behind the proxy, Pekko listens on a free loopback port and still does TLS itself.
 * Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes both connections
final class RemotingProxy implements AutoCloseable {
  private static final String ARTERY = "pekko.remote.artery.";
  private static final String LOOPBACK = "127.0.0.1";

  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("mesh-proxy", true), NioIoHandler.newFactory());
  private final Config config;
  private final Channel server;

  /**
   * The port of the current actor system. Until the first actor system has started, the port is 0
   * and connections fail.
   */
  private volatile int innerPort;

  /** Listens where {@code config} tells Pekko to listen. */
  RemotingProxy(Config config) {
    this.config = config;
    ChannelFuture bound =
        ConnectionLimiter.newServer(thread)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel outer) {
                    connect(outer);
                  }
                })
            .bind(bound("hostname"), Integer.parseInt(bound("port")))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      thread.shutdownGracefully();
      throw NodeException.cannotListen(bound("hostname") + ":" + bound("port"), bound.cause());
    }
    this.server = bound.channel();
  }

  private String bound(String key) {
    String value = config.getString(ARTERY + "bind." + key);
    return value.isEmpty() ? config.getString(ARTERY + "canonical." + key) : value;
  }

  /** Returns the configuration of an actor system behind this proxy. */
  Config innerConfig() {
    Map<String, Object> changed =
        new HashMap<>(Map.of(ARTERY + "bind.hostname", LOOPBACK, ARTERY + "bind.port", 0));
    if (config.getInt(ARTERY + "canonical.port") == 0) {
      changed.put(ARTERY + "canonical.port", ((InetSocketAddress) server.localAddress()).getPort());
    }
    changed.put(LinkTransport.Settings.HOST, LinkTransport.Settings.bindHost(config));
    return ConfigFactory.parseMap(changed).withFallback(config);
  }

  /**
   * Passes new connections to this actor system. Only Pekko's internal API tells the port that the
   * system has bound.
   */
  void forwardTo(ActorSystem<?> system) {
    RemoteActorRefProvider provider =
        (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
    innerPort =
        ((ArteryTransport) provider.transport()).bindAddress().address().getPort().orElseThrow();
  }

  private void connect(Channel outer) {
    ChannelFuture inner =
        new Bootstrap()
            .group(thread)
            .channel(NioSocketChannel.class)
            .handler(new Relay(outer))
            .connect(LOOPBACK, innerPort);
    outer.pipeline().addLast(new Relay(inner.channel()));
    inner.addListener(done -> {
      if (done.isSuccess()) {
        outer.config().setAutoRead(true);
      } else {
        outer.close();
      }
    });
  }

  @Override
  public void close() {
    ConnectionLimiter.closeServer(server);
    thread.shutdownGracefully();
  }

  /** Copies the bytes of one connection to the other, with back-pressure. */
  private static final class Relay extends ChannelInboundHandlerAdapter {
    private final Channel other;

    Relay(Channel other) {
      this.other = other;
    }

    @Override
    public void channelRead(ChannelHandlerContext own, Object bytes) {
      other.writeAndFlush(bytes).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext own) {
      other.config().setAutoRead(own.channel().isWritable());
    }

    @Override
    public void channelInactive(ChannelHandlerContext own) {
      other.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext own, Throwable cause) {
      own.close();
    }
  }
}
