package dev.mesh.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.Ports;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A network between peers on this machine. Its links can be cut or degraded without any privileges.
 * Thread-safe.
 *
 * <p>Peer <i>n</i> listens on {@code 127.0.2.n} and connects from there, but tells the others that
 * it is at {@code 127.0.3.n}, where a proxy listens. So the proxy knows both ends of each
 * connection. A cut link holds all bytes back, as TCP does while packets are lost.
 *
 * <p>Linux provides these loopback addresses by default. On a system without them, peers connect
 * directly, and a test that cuts a link is skipped.
 */
public final class ProxyNetwork implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;

  /**
   * A peer's own address, the address of its proxy, and the ports, which are the same at both
   * addresses.
   */
  private record Host(String own, String proxy, int remotingPort, int linkPort, int pbftPort) {}

  private record Link(int from, int to) {}

  private final boolean hasProxies;
  private final List<Host> hosts = new ArrayList<>();
  private final Set<Link> cut = new HashSet<>();
  private final Map<Link, LinkQuality> degraded = new HashMap<>();
  private final Set<Integer> unplugged = new HashSet<>();
  private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  public ProxyNetwork(int peers) {
    this.hasProxies =
        IntStream.rangeClosed(1, peers)
            .allMatch(n -> exists("127.0.2." + n) && exists("127.0.3." + n));
    for (int n = 1; n <= peers; n++) {
      hosts.add(
          hasProxies
              ? new Host("127.0.2." + n, "127.0.3." + n, Ports.free(), Ports.free(), Ports.free())
              : new Host("127.0.0.1", "127.0.0.1", Ports.free(), Ports.free(), Ports.free()));
    }
    for (int peer = 0; hasProxies && peer < peers; peer++) {
      listen(peer, hosts.get(peer).remotingPort());
      listen(peer, hosts.get(peer).linkPort());
      listen(peer, hosts.get(peer).pbftPort());
    }
  }

  private static boolean exists(String address) {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(address, 0));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the addresses at which the peers reach each other, as {@code host:port}. */
  public List<String> addresses() {
    return hosts.stream().map(host -> host.proxy() + ":" + host.remotingPort()).toList();
  }

  /** Returns the settings that put an actor system on this network. */
  public Config settings(int peer) {
    Host host = hosts.get(peer);
    return ConfigFactory.parseMap(
        Map.of(
            "pekko.remote.artery.canonical.hostname",
            host.proxy(),
            "pekko.remote.artery.canonical.port",
            host.remotingPort(),
            "pekko.remote.artery.bind.hostname",
            host.own(),
            "pekko.remote.artery.advanced.tcp.outbound-client-hostname",
            host.own(),
            "mesh.replication.link-port",
            host.linkPort(),
            "mesh.pbft.bind-host",
            host.own(),
            "mesh.seeds",
            addresses()));
  }

  /** Returns a peer's address for the trust list of pBFT. */
  String pbftAddress(int peer) {
    return hosts.get(peer).proxy() + ":" + hosts.get(peer).pbftPort();
  }

  /** Cuts the link between two peers, in both directions. */
  public synchronized void cut(int one, int other) {
    cut.addAll(bothWays(one, other));
  }

  /** Makes the link between two peers slow or lossy, in both directions, until {@link #heal}. */
  public synchronized void degrade(int one, int other, LinkQuality quality) {
    bothWays(one, other).forEach(link -> degraded.put(link, quality));
  }

  private List<Link> bothWays(int one, int other) {
    assumeTrue(
        hasProxies,
        "cutting a link needs the loopback addresses 127.0.2.N and 127.0.3.N; add them as aliases");
    return List.of(
        new Link(Objects.checkIndex(one, hosts.size()), Objects.checkIndex(other, hosts.size())),
        new Link(other, one));
  }

  public synchronized void isolate(int peer) {
    IntStream.range(0, hosts.size())
        .filter(other -> other != peer)
        .forEach(other -> cut(peer, other));
  }

  public synchronized void heal() {
    cut.clear();
    degraded.clear();
    notifyAll();
  }

  /**
   * Unplugs a peer, or plugs it in again. Each connection of an unplugged peer is closed when it
   * next carries data.
   */
  synchronized void setUnplugged(int peer, boolean isUnplugged) {
    if (isUnplugged) {
      unplugged.add(peer);
    } else {
      unplugged.remove(peer);
    }
    notifyAll();
  }

  private void listen(int peer, int port) {
    try {
      ServerSocket server = new ServerSocket();
      sockets.add(server);
      server.bind(new InetSocketAddress(hosts.get(peer).proxy(), port));
      threads.execute(() -> accept(server, peer));
    } catch (IOException e) {
      throw new UncheckedIOException("a proxy cannot listen on port " + port, e);
    }
  }

  private void accept(ServerSocket server, int peer) {
    try {
      while (true) {
        Socket client = server.accept();
        sockets.add(client);
        threads.execute(() -> connect(client, peer));
      }
    } catch (IOException | RejectedExecutionException e) {
      close(server); // the network is closed
    }
  }

  private void connect(Socket client, int peer) {
    int source =
        hosts.stream().map(Host::own).toList().indexOf(client.getInetAddress().getHostAddress());
    Link link = new Link(source, peer);
    try {
      awaitOpen(link);
      Socket server = new Socket(hosts.get(peer).own(), client.getLocalPort());
      sockets.add(server);
      threads.execute(() -> forward(server, client, link));
      forward(client, server, link);
    } catch (IOException | InterruptedException | RejectedExecutionException e) {
      close(client); // the peer is down
    }
  }

  /**
   * Copies bytes until one side ends the connection. While the link is cut, the other side does not
   * see the connection close.
   */
  private void forward(Socket from, Socket to, Link link) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      to.setTcpNoDelay(true);
      for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
        awaitArrival(link, count);
        awaitOpen(link);
        to.getOutputStream().write(buffer, 0, count);
      }
      awaitOpen(link);
    } catch (IOException | InterruptedException e) {
      // the connection ends, and the peers open another one
    } finally {
      close(from);
      close(to);
    }
  }

  private synchronized void awaitArrival(Link link, int bytes) throws InterruptedException {
    LinkQuality quality = degraded.get(link);
    if (quality != null) {
      long endNanos =
          System.nanoTime() + quality.timeFor(bytes, ThreadLocalRandom.current()).toNanos();
      while (degraded.containsKey(link) && endNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
      }
    }
  }

  private synchronized void awaitOpen(Link link) throws InterruptedException, IOException {
    while (!unplugged.contains(link.from()) && !unplugged.contains(link.to())) {
      if (!cut.contains(link)) {
        return;
      }
      wait();
    }
    throw new IOException("the peer is unplugged");
  }

  private void close(Closeable socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    sockets.forEach(this::close);
  }
}
