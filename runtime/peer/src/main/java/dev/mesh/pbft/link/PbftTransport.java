package dev.mesh.pbft.link;

import dev.mesh.failures.Failures;
import dev.mesh.libraries.NettyLoops;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftEffect;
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
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of one participant: one to each replica. A replica also has one connection from
 * each client. {@link Contacts} says which keys take part. Messages are lost while there is no
 * connection, or while the other side reads too slowly. Thread-safe.
 *
 * <p>Signatures are checked on the threads that read from the sockets. So no replica's actor waits
 * for that work, and no queue of unchecked messages can grow.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // writes may be lost, and listeners learn of closed channels
public final class PbftTransport implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PbftTransport.class);
  private static final int MAX_FRAME_BYTES = 8 << 20;
  private static final int MAX_THREADS = 4;
  private static final int REDIAL_MILLIS = 500;
  private static final int HEARTBEAT_SECONDS = 2;
  private static final int SILENCE_SECONDS = 8;

  /** The receiver of a group's messages. Its methods must not block. */
  public interface Receiver {
    /**
     * Checks a message that has arrived on a connection with this key. Returns empty if the key has
     * no say in the group.
     *
     * @throws dev.mesh.protocols.pbft.message.InvalidMessageException if no correct participant
     *     sends such a message
     */
    Optional<PbftMessage> verify(PeerId from, Bytes key, Bytes message);

    /**
     * Takes checked messages. The receiver must run {@code onDone} after processing them; otherwise
     * the transport eventually stops reading from the connection.
     */
    void receive(PeerId from, List<PbftMessage> messages, Runnable onDone);
  }

  /**
   * An attempt to connect. One that has reached the other side lasts at least a second, so that the
   * refused handshakes of newcomers do not use up the allowance of {@link ConnectionLimiter}.
   */
  private record Attempt(ChannelFuture connected, long startNanos) {
    boolean isOver() {
      return connected.isDone()
          && (!connected.isSuccess()
              || (!connected.channel().isOpen()
                  && System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(1)));
    }
  }

  final PinnedTls tls;
  final Map<Bytes, Receiver> receivers = new ConcurrentHashMap<>();
  private final Map<Contacts.Ends, Channel> channels = new ConcurrentHashMap<>();
  private final Set<PeerId> warnedAbout = ConcurrentHashMap.newKeySet();
  private final ChannelGroup all = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final EventLoopGroup threads;
  private final Optional<String> localHost;
  private final String meshName;
  private final Object portLock = new Object();
  private final Map<InetSocketAddress, Channel> servers = new ConcurrentHashMap<>();
  private final Set<InetSocketAddress> unusable = ConcurrentHashMap.newKeySet();

  /** The latest attempt of each dial. Used by the dialer's thread. */
  private final Map<Contacts.Dial, Attempt> attempts = new HashMap<>();

  private volatile Contacts contacts;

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
  public PbftTransport(Contacts first, String meshName, Optional<String> localHost) {
    this.contacts = first;
    this.tls = new PinnedTls(() -> contacts);
    this.meshName = meshName;
    this.localHost = localHost;
    int count = Math.max(1, Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors() / 2));
    this.threads = NettyLoops.create(count, new DefaultThreadFactory("mesh-pbft", true));
    List<String> failures = ownAddresses().stream().flatMap(it -> listen(it).stream()).toList();
    if (servers.isEmpty() && !failures.isEmpty()) {
      close();
      throw new IllegalArgumentException(failures.get(0));
    }
    dialer.execute(this::adjustRepeatedly);
  }

  /** Opens and closes ports and connections to fit new contacts. Does not block. */
  public synchronized void updateContacts(Contacts latest) {
    if (!latest.equals(contacts) && !dialer.isShutdown()) {
      contacts = latest;
      dialer.execute(this::adjust);
    }
  }

  private void adjustRepeatedly() {
    synchronized (this) {
      if (dialer.isShutdown()) {
        return;
      }
      // During a change, both ends may dial and displace each other. A random pause ends that.
      int millis = ThreadLocalRandom.current().nextInt(REDIAL_MILLIS / 2, REDIAL_MILLIS * 3 / 2);
      dialer.schedule(this::adjustRepeatedly, millis, TimeUnit.MILLISECONDS);
    }
    adjust();
  }

  private void adjust() {
    adjustPorts();
    channels.forEach((ends, channel) -> {
      if (!contacts.allows(ends)) {
        channel.close();
      }
    });
    attempts.values().removeIf(Attempt::isOver);
    for (Contacts.Dial wanted : contacts.dials()) {
      if (!channels.containsKey(wanted.ends())) {
        attempts.computeIfAbsent(
            wanted, it -> new Attempt(dial(it.ends(), it.address()), System.nanoTime()));
      }
    }
  }

  private void adjustPorts() {
    synchronized (portLock) {
      List<InetSocketAddress> wanted = dialer.isShutdown() ? List.of() : ownAddresses();
      for (InetSocketAddress open : List.copyOf(servers.keySet())) {
        if (!wanted.contains(open)) {
          ConnectionLimiter.closeServer(servers.remove(open));
        }
      }
      unusable.retainAll(wanted);
      for (InetSocketAddress address : wanted) {
        if (!servers.containsKey(address)) {
          listen(address)
              .filter(any -> unusable.add(address))
              .ifPresent(failure -> LOG.warn("In pBFT, {}", failure));
        }
      }
    }
  }

  private List<InetSocketAddress> ownAddresses() {
    return contacts.ownAddresses().stream()
        .map(it ->
            InetSocketAddress.createUnresolved(localHost.orElse(it.getHostString()), it.getPort()))
        .distinct()
        .toList();
  }

  /** Opens a port, and returns the error if that fails. */
  private Optional<String> listen(InetSocketAddress address) {
    ChannelFuture bound =
        ConnectionLimiter.newServer(threads)
            .channel(NioServerSocketChannel.class)
            .childHandler(pipeline(Optional.empty()))
            .bind(address.getHostString(), address.getPort());
    if (!bound.awaitUninterruptibly().isSuccess()) {
      return Optional.of(
          "this replica cannot listen on %s:%d (%s); change its address in the list"
              .formatted(
                  address.getHostString(), address.getPort(), Failures.describe(bound.cause())));
    }
    servers.put(address, bound.channel());
    return Optional.empty();
  }

  private ChannelFuture dial(Contacts.Ends ends, InetSocketAddress address) {
    Bootstrap client =
        new Bootstrap()
            .group(threads)
            .channel(NioSocketChannel.class)
            .disableResolver()
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, HEARTBEAT_SECONDS * 1000)
            .handler(pipeline(Optional.of(ends)));
    localHost.ifPresent(host -> client.localAddress(host, 0));
    return client.connect(new InetSocketAddress(address.getHostString(), address.getPort()));
  }

  private ChannelInitializer<SocketChannel> pipeline(Optional<Contacts.Ends> dialed) {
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
            .setWriteBufferWaterMark(
                new WriteBufferWaterMark(MAX_FRAME_BYTES / 2, MAX_FRAME_BYTES));
        channel
            .pipeline()
            .addLast(
                new SslHandler(tls.newEngine(dialed)),
                new IdleStateHandler(SILENCE_SECONDS, HEARTBEAT_SECONDS, 0),
                new LengthFieldBasedFrameDecoder(
                    MAX_FRAME_BYTES, 0, Integer.BYTES, 0, Integer.BYTES),
                new PbftConnection(PbftTransport.this, Greeting.of(meshName, contacts)));
      }
    };
  }

  /**
   * Registers an authenticated connection, which replaces any earlier connection with the same
   * ends.
   */
  void onAuthenticated(Contacts.Ends ends, Channel channel) {
    Optional.ofNullable(channels.put(ends, channel)).ifPresent(Channel::close);
    channel.closeFuture().addListener(closed -> channels.remove(ends, channel));
  }

  void warnOfOtherList(PeerId peer) {
    if (warnedAbout.add(peer)) {
      LOG.warn(
          "{} has another trust list, mesh.name or protocol version; use the same at all"
              + " participants of pBFT. A newcomer needs the line 'epoch:' from 'mesh trust list'",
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
   *
   * @param isReader tells which keys of the destinations may get the messages
   */
  public void send(Bytes groupId, List<PbftEffect.Send> sends, Predicate<Bytes> isReader) {
    Map<Channel, ByteBuf> buffers = new HashMap<>();
    for (PbftEffect.Send send : sends) {
      byte[] frame = null; // encoded only if a destination is writable
      for (Map.Entry<Contacts.Ends, Channel> open : channels.entrySet()) {
        Channel channel = open.getValue();
        if (send.to().contains(open.getKey().other())
            && isReader.test(open.getKey().otherKey())
            && channel.isWritable()) {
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
    adjustPorts();
    all.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
