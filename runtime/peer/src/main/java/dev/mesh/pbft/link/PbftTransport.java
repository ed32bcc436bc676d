package dev.mesh.pbft.link;

import dev.mesh.failures.Failures;
import dev.mesh.libraries.NettyLoops;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.security.ConnectionLimiter;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * The connections of one participant: one to each replica. A replica also has one connection from
 * each client. Messages are lost while there is no connection, or while the other side reads too
 * slowly. Thread-safe.
 *
 * <p>Signatures are checked on the threads that read from the sockets. So no replica's actor waits
 * for that work, and no queue of unchecked messages can grow.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // writes may be lost, and listeners learn of closed channels
public final class PbftTransport implements AutoCloseable {
  private static final int MAX_FRAME_BYTES = 8 << 20;
  private static final int MAX_THREADS = 4;
  private static final int REDIAL_MILLIS = 500;
  private static final int HEARTBEAT_SECONDS = 2;
  private static final int SILENCE_SECONDS = 8;

  /** The receiver of a group's messages. Its methods must not block. */
  public interface Receiver {
    /**
     * Checks a message.
     *
     * @throws dev.mesh.protocols.pbft.message.InvalidMessageException if no correct participant
     *     sends such a message
     */
    PbftMessage verify(PeerId from, Bytes message);

    /**
     * Takes checked messages. The receiver must run {@code onDone} after processing them; otherwise
     * the transport eventually stops reading from the connection.
     */
    void receive(PeerId from, List<PbftMessage> messages, Runnable onDone);
  }

  final PinnedTls tls;

  /**
   * The first frame of each connection. Participants with different trust lists must not
   * communicate, because they would treat each other's messages as forged. Nor must those with
   * different protocol versions, because their states could differ.
   */
  final Bytes greeting;

  final Map<Bytes, Receiver> receivers = new ConcurrentHashMap<>();
  private final Map<PeerId, Channel> channels = new ConcurrentHashMap<>();
  private final Set<PeerId> warnedAbout = ConcurrentHashMap.newKeySet();
  private final ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final EventLoopGroup threads;
  private final Optional<String> localHost;
  private volatile Optional<Channel> server = Optional.empty();

  /** Opens connections on a separate thread, because the look-up of a host name may block. */
  private final ScheduledExecutorService dialer =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("mesh-pbft-dial", true));

  /**
   * Begins to connect to the replicas. If this participant is a replica, also opens its port.
   *
   * @param localHost the interface to listen on and connect from; if empty, this participant's host
   *     in the trust list is used
   * @throws IllegalArgumentException if the port cannot be opened
   */
  public PbftTransport(
      TrustList list, SigningKey key, String meshName, Optional<String> localHost) {
    this.tls = new PinnedTls(list, key);
    this.greeting =
        Digests.of(
            new BinaryWriter(512)
                .text(meshName)
                .texts(list.identities())
                .i32(Hello.PROTOCOL_VERSION)
                .done());
    this.localHost = localHost;
    int count = Math.max(1, Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors() / 2));
    this.threads = NettyLoops.create(count, new DefaultThreadFactory("mesh-pbft", true));
    TrustList.Participant self =
        list.participants().get(list.ownerOf(key.publicKey()).orElseThrow());
    self.address().ifPresent(this::listen);
    for (TrustList.Participant other : list.participants().values()) {
      if (self.address().isEmpty() || other.name().compareTo(self.name()) < 0) {
        other.address().ifPresent(address -> dialAfter(0, other.name(), address));
      }
    }
  }

  private void listen(InetSocketAddress address) {
    String host = localHost.orElse(address.getHostString());
    ChannelFuture bound =
        ConnectionLimiter.newServer(threads)
            .channel(NioServerSocketChannel.class)
            .childHandler(pipeline(Optional.empty()))
            .bind(host, address.getPort());
    if (!bound.awaitUninterruptibly().isSuccess()) {
      close();
      throw new IllegalArgumentException(
          "this replica cannot listen on %s:%d (%s); change its address in the list"
              .formatted(host, address.getPort(), Failures.describe(bound.cause())));
    }
    server = Optional.of(bound.channel());
  }

  private synchronized void dialAfter(int millis, PeerId replica, InetSocketAddress address) {
    if (!dialer.isShutdown()) {
      dialer.schedule(() -> dial(replica, address), millis, TimeUnit.MILLISECONDS);
    }
  }

  private void dial(PeerId replica, InetSocketAddress address) {
    Bootstrap client =
        new Bootstrap()
            .group(threads)
            .channel(NioSocketChannel.class)
            .disableResolver()
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, HEARTBEAT_SECONDS * 1000)
            .handler(pipeline(Optional.of(replica)));
    localHost.ifPresent(host -> client.localAddress(host, 0));
    client
        .connect(new InetSocketAddress(address.getHostString(), address.getPort()))
        .channel()
        .closeFuture()
        .addListener(closed -> dialAfter(REDIAL_MILLIS, replica, address));
  }

  private ChannelInitializer<SocketChannel> pipeline(Optional<PeerId> dialed) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(SocketChannel channel) {
        all.add(channel);
        // Read once from each connection in turn, so that checking one participant's signatures
        // cannot monopolize the thread.
        AdaptiveRecvByteBufAllocator reads = channel.config().getRecvByteBufAllocator();
        reads.maxMessagesPerRead(1);
        channel
            .config()
            .setTcpNoDelay(true)
            .setWriteBufferWaterMark(
                new WriteBufferWaterMark(MAX_FRAME_BYTES / 2, MAX_FRAME_BYTES));
        channel
            .pipeline()
            .addLast(
                new SslHandler(tls.newEngine(dialed.isPresent())),
                new IdleStateHandler(SILENCE_SECONDS, HEARTBEAT_SECONDS, 0),
                new LengthFieldBasedFrameDecoder(
                    MAX_FRAME_BYTES, 0, Integer.BYTES, 0, Integer.BYTES),
                new PbftConnection(PbftTransport.this, dialed));
      }
    };
  }

  /**
   * Registers an authenticated connection, which replaces any earlier connection with the same
   * participant.
   */
  void onAuthenticated(PeerId peer, Channel channel) {
    Optional.ofNullable(channels.put(peer, channel)).ifPresent(Channel::close);
    channel.closeFuture().addListener(closed -> channels.remove(peer, channel));
  }

  void warnOfOtherList(PeerId peer) {
    if (warnedAbout.add(peer)) {
      LoggerFactory.getLogger(PbftTransport.class)
          .warn(
              "{} has another trust list, mesh.name or protocol version; use the same at all"
                  + " participants of pBFT",
              peer);
    }
  }

  /**
   * Returns whether the latest handshake has shown a key that the trust list lacks. A refused
   * connection is tried again and again, so the answer returns to true while its cause lasts.
   */
  public boolean hasRefusedKey() {
    return tls.hasRefusedKey();
  }

  public void register(Bytes groupId, Receiver receiver) {
    receivers.put(groupId, receiver);
  }

  public void unregister(Bytes groupId) {
    receivers.remove(groupId);
  }

  /**
   * Sends messages with one system call for each destination. Each frame is a length, the group's
   * id and a message.
   */
  public void send(Bytes groupId, List<PbftEffect.Send> sends) {
    Map<Channel, ByteBuf> buffers = new HashMap<>();
    for (PbftEffect.Send send : sends) {
      byte[] frame = null; // encoded only if a destination is writable
      for (PeerId to : send.to()) {
        Channel channel = channels.get(to);
        if (channel != null && channel.isWritable()) {
          ByteBuf buffer = buffers.computeIfAbsent(channel, it -> it.alloc().heapBuffer());
          if (buffer.readableBytes() < MAX_FRAME_BYTES) {
            frame = frame == null ? frame(groupId, PbftCodec.encode(send.message())) : frame;
            buffer.writeBytes(frame);
          }
        }
      }
    }
    buffers.forEach(Channel::writeAndFlush);
  }

  static byte[] frame(Bytes head, Bytes body) {
    byte[] frame = new byte[Integer.BYTES + head.length() + body.length()];
    new BinaryWriter(ByteBuffer.wrap(frame))
        .i32(frame.length - Integer.BYTES)
        .append(head)
        .append(body);
    return frame;
  }

  /** Closes all sockets, and waits until they are closed. */
  @Override
  public void close() {
    synchronized (this) {
      dialer.shutdownNow();
    }
    server.ifPresent(ConnectionLimiter::closeServer);
    all.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
