package dev.mesh.groups.link;

import com.typesafe.config.Config;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.HostPort;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams between this peer's replicas and those of other peers: one outgoing connection for
 * each destination peer, and the incoming connections from other peers. Messages may be lost, as
 * Raft allows: when a connection breaks, when too many messages wait for a connection, or when the
 * other peer reads too slowly.
 *
 * <p>Everything that is written in one turn of the event loop leaves at the end of the turn, with
 * one system call for each peer. Used only on the event loop, unless a method says otherwise.
 */
public final class LinkTransport implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LinkTransport.class);

  private static final int HEARTBEAT = 1;

  /**
   * Settings of the streams.
   *
   * @param mesh the mesh of this peer; connections of other meshes are refused
   * @param maxFrameBytes the maximum size of a message; a larger one ends the connection
   * @param maxUnsentBytes the maximum size of the messages that wait for a slow peer; more are
   *     dropped
   */
  public record Settings(
      MeshId mesh,
      PeerId self,
      LocalAddresses local,
      int maxFrameBytes,
      int maxUnsentBytes,
      Timing timing,
      LinkTls tls) {

    public static final String HOST = "mesh.replication.link-host";

    private static final int MAX_UNSENT_BYTES = 16 * 1024 * 1024;

    /**
     * Returns the interface that the streams listen on: the setting {@value #HOST} if it is set,
     * otherwise the interface of Pekko's remoting.
     */
    public static String bindHost(Config config) {
      return Stream.of(HOST, "pekko.remote.artery.bind.hostname")
          .map(config::getString)
          .filter(host -> !host.isEmpty())
          .findFirst()
          .orElse(config.getString("pekko.remote.artery.canonical.hostname"));
    }

    /**
     * Returns settings that use the same local addresses as Pekko's remoting, with the same
     * security.
     */
    public static Settings of(
        ActorSystem<?> system, MeshId mesh, PeerId self, int bindPort, int maxFrameBytes) {
      Config artery = system.settings().config().getConfig("pekko.remote.artery");

      return new Settings(
          mesh,
          self,
          new LocalAddresses(
              bindHost(system.settings().config()),
              bindPort,
              Optional.of(artery.getString("advanced.tcp.outbound-client-hostname"))
                  .filter(host -> !host.isEmpty())),
          maxFrameBytes,
          MAX_UNSENT_BYTES,
          Timing.USUAL,
          LinkTls.of(Adapter.toClassic(system)));
    }
  }

  /**
   * This peer's ends of the connections.
   *
   * @param bindHost where this peer accepts connections
   * @param bindPort 0 for any free port
   * @param sourceHost the address from which this peer connects; empty to let the system choose
   */
  public record LocalAddresses(String bindHost, int bindPort, Optional<String> sourceHost) {}

  /**
   * The time-outs and the heartbeat interval of a connection.
   *
   * @param connectTimeout the time limit for one attempt to connect
   * @param heartbeatInterval how often the receiving end sends a heartbeat
   * @param idleTimeout the sending end replaces a connection that has had no heartbeat for about
   *     this long. After a long period of packet loss, the old connection would be slow to recover
   */
  public record Timing(Duration connectTimeout, Duration heartbeatInterval, Duration idleTimeout) {
    /**
     * The default timing. With default Raft settings, a connection's heartbeat is sent together
     * with every third Raft heartbeat of idle groups.
     */
    static final Timing USUAL =
        new Timing(Duration.ofSeconds(2), Duration.ofMillis(900), Duration.ofSeconds(2));
  }

  /** The callbacks of the transport. They receive messages, look up addresses and admit peers. */
  public interface Host {
    void onMessage(PeerId from, LinkMessage message);

    /** Receives a message of a service. */
    void onMessage(PeerId from, Bytes message);

    /** Receives a call for a group, or the reply to one. */
    default void onCall(PeerId from, Bytes frame) {}

    /** Receives a probe, or the answer to one. */
    default void onProbe(PeerId from, boolean isAnswer) {}

    /** Learns that messages were handed to a stream, which may still lose them. */
    default void onSent(int messages) {}

    /** Looks for the address of a peer, and then calls {@link LinkTransport#connect}. */
    void resolve(PeerId peer);

    /** Learns that a peer has answered on a new connection. */
    default void onReached(PeerId peer) {}

    /** Learns that an attempt to connect has failed, or has ended without an answer. */
    default void onNotReached(PeerId peer, HostPort address) {}

    /**
     * Returns the stamp of this peer's data folder, by which other peers detect an old copy of the
     * folder.
     */
    long folderStamp();

    /** Returns whether messages are accepted from a peer whose data folder has this stamp. */
    boolean isAdmitted(PeerId peer, long folderStamp);
  }

  private final Settings settings;
  private final EventLoop loop;
  private final Host host;
  private final Map<PeerId, Link> links = new HashMap<>();
  private final List<Link> unflushed = new ArrayList<>();
  private final Channel server;

  /** All connections in both directions. The event loop does not close them when it ends. */
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** The connections that other peers have opened. */
  private final Set<Channel> accepted = new HashSet<>();

  /** Has at most one thread for each link that is connecting. Idle threads end by themselves. */
  private final Executor lookups =
      Executors.newCachedThreadPool(new DefaultThreadFactory("mesh-link-lookup", true));

  private boolean flushScheduled;

  private LinkTransport(Settings settings, EventLoop loop, Host host) {
    this.settings = settings;
    this.loop = loop;
    this.host = host;
    this.server = listen();
    scheduleHeartbeats();
  }

  /**
   * Opens the server socket and waits for it. Must not be called on the event loop.
   *
   * @throws IllegalStateException if the socket cannot be opened
   */
  public static LinkTransport open(Settings settings, EventLoop loop, Host host) {
    return new LinkTransport(settings, loop, host);
  }

  private Channel listen() {
    ServerBootstrap bootstrap =
        settings
            .tls()
            .newServer(loop.group())
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    accept(channel);
                  }
                });
    ChannelFuture bound = bootstrap.bind(settings.local().bindHost(), settings.local().bindPort());
    if (!bound.awaitUninterruptibly().isSuccess()) {
      throw new IllegalStateException(
          "the streams between replicas cannot listen on %s:%d (%s): change mesh.replication.link-port or link-host"
              .formatted(
                  settings.local().bindHost(),
                  settings.local().bindPort(),
                  bound.cause().getMessage()),
          bound.cause());
    }
    return bound.channel();
  }

  private void accept(SocketChannel channel) {
    connections.add(channel);
    accepted.add(channel);
    channel.closeFuture().addListener(closed -> accepted.remove(channel));
    settings.tls().serve(channel);
    channel.pipeline().addLast(new LinkReceiver(settings, host));
  }

  /**
   * Schedules the next heartbeats, for all connections at the same time, so that an idle peer wakes
   * up less often.
   */
  private void scheduleHeartbeats() {
    long intervalNanos = settings.timing().heartbeatInterval().toNanos();
    loop.schedule(
        this::sendHeartbeats, intervalNanos - Math.floorMod(System.nanoTime(), intervalNanos));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the next heartbeat follows soon
  private void sendHeartbeats() {
    for (Channel channel : List.copyOf(accepted)) { // a copy: a failed write removes its channel
      channel.writeAndFlush(channel.alloc().buffer(1).writeByte(HEARTBEAT));
    }
    links.values().forEach(Link::closeIfSilent);
    if (server.isOpen()) {
      scheduleHeartbeats();
    }
  }

  /** Returns the port where this peer accepts connections. May be called on any thread. */
  public int port() {
    return ((InetSocketAddress) server.localAddress()).getPort();
  }

  /**
   * Returns an executor for writes to the disk, which block the event loop. Before each task, the
   * executor flushes the messages of this turn to the network. May be used on any thread.
   */
  public Executor afterSending() {
    return task ->
        loop.execute(() -> {
          flush();
          task.run();
        });
  }

  /** Sends a message to a peer. It may be lost. */
  public void send(PeerId to, LinkMessage message) {
    send(to, List.of(message));
  }

  /** Sends several messages in one frame, which costs little more than one message. */
  public void send(PeerId to, List<LinkMessage> messages) {
    send(to, allocator -> LinkFrames.messages(allocator, messages));
    host.onSent(messages.size());
  }

  /** Sends a message of a service. It may be lost. */
  void send(PeerId to, Bytes message) {
    send(to, allocator -> LinkFrames.service(allocator, message));
    host.onSent(1);
  }

  /**
   * Sends a call for a group, or the reply to one. It may be lost. Returns false instead if it is
   * too large for a frame.
   */
  public boolean sendCall(PeerId to, Bytes call) {
    if (call.length() > settings.maxFrameBytes() - Short.BYTES) {
      return false;
    }
    send(to, allocator -> LinkFrames.call(allocator, call));
    host.onSent(1);
    return true;
  }

  /** Sends a probe, or the answer to one. It may be lost. */
  public void sendProbe(PeerId to, boolean isAnswer) {
    send(to, allocator -> LinkFrames.probe(allocator, isAnswer));
  }

  /** Returns whether a message to a peer would leave now. */
  public boolean isOpenTo(PeerId peer) {
    Link link = links.get(peer);
    return link != null && link.isOpen();
  }

  private void send(PeerId to, Link.Frame message) {
    Link link =
        links.computeIfAbsent(to, peer -> new Link(settings, host, peer, this::openConnection));
    if (link.write(message)) {
      unflushed.add(link);
      if (!flushScheduled) {
        flushScheduled = true;
        loop.execute(this::flush);
      }
    }
    if (link.needsAddress()) {
      host.resolve(to);
    }
  }

  private void flush() {
    flushScheduled = false;
    unflushed.forEach(Link::flush);
    unflushed.clear();
  }

  /** Connects to a peer, after {@link Host#resolve} has found its address. */
  public void connect(PeerId peer, String address, int port) {
    Link link = links.get(peer);
    if (link != null) {
      link.connectTo(address, port);
    }
  }

  /** Looks up the names on another thread, because a slow name server would stop Raft. */
  private void openConnection(Link link, String address, int port) {
    lookups.execute(() -> {
      InetSocketAddress remote = new InetSocketAddress(address, port);
      Optional<InetSocketAddress> source =
          settings.local().sourceHost().map(name -> new InetSocketAddress(name, 0));
      try {
        loop.execute(() -> dial(link, remote, source));
      } catch (RejectedExecutionException e) {
        LOG.debug("The peer has stopped during the look-up of {}", address);
      }
    });
  }

  private void dial(Link link, InetSocketAddress remote, Optional<InetSocketAddress> source) {
    if (!server.isOpen()) {
      return;
    }
    Bootstrap client = client(link, remote.getHostString(), remote.getPort()).disableResolver();
    source.ifPresent(client::localAddress);
    ChannelFuture connecting = client.connect(remote);
    connecting.addListener(done -> {
      if (done.isSuccess()) {
        link.onConnected(connecting.channel());
        connecting.channel().closeFuture().addListener(closed -> link.onDisconnected());
      } else {
        LOG.debug("No stream to {} at {}", link.peer(), remote, done.cause());
        link.onDisconnected();
      }
    });
  }

  private Bootstrap client(Link link, String address, int port) {
    return new Bootstrap()
        .group(loop.group())
        .channel(NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(
            ChannelOption.CONNECT_TIMEOUT_MILLIS,
            (int) settings.timing().connectTimeout().toMillis())
        .option(
            ChannelOption.WRITE_BUFFER_WATER_MARK,
            new WriteBufferWaterMark(settings.maxUnsentBytes() / 2, settings.maxUnsentBytes()))
        .handler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                connections.add(channel);
                settings.tls().connect(channel, address, port);
                channel.pipeline().addLast(new LinkSender(link));
              }
            });
  }

  /** Closes all sockets and waits until they are closed. Must not be called on the event loop. */
  @Override
  public void close() {
    server.close().awaitUninterruptibly();
    loop.execute(() -> links.values().forEach(Link::close));
    connections.close().awaitUninterruptibly();
  }
}
