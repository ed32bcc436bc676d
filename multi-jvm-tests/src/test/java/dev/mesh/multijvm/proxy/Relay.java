package dev.mesh.multijvm.proxy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;

/** Gives one peer three addresses, as if it were three peers, and can lose its answers. */
final class Relay implements AutoCloseable {
  private static final String IN_ANSWER_TO_A_WRITE = "{\"version\"";

  private static final String STARTING =
      "{\"error\":\"starting\",\"message\":\"wait\",\"outcomeKnown\":true}";

  private final SSLContext anonymous;
  private final int peer;
  private final List<ServerSocket> listeners = new ArrayList<>();
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<Integer> starting = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean losesAnswer = new AtomicBoolean();

  /**
   * @param tls has the peer's key
   * @param anonymous has no key, so that the peer still needs tokens
   */
  Relay(SSLContext tls, SSLContext anonymous, int peer) throws IOException {
    this.anonymous = anonymous;
    this.peer = peer;
    for (int i = 0; i < 3; i++) {
      ServerSocket listener =
          tls.getServerSocketFactory().createServerSocket(0, 50, InetAddress.getLoopbackAddress());
      listeners.add(listener);
      threads.execute(() -> accept(listener));
    }
  }

  List<Integer> ports() {
    return listeners.stream().map(ServerSocket::getLocalPort).toList();
  }

  /** Breaks a connection in place of the next answer to a write of the memory. */
  void loseNextWritesAnswer() {
    losesAnswer.set(true);
  }

  /** Lets the new connections to these ports meet a peer that is not ready. */
  void setStarting(List<Integer> ports) {
    starting.clear();
    starting.addAll(ports);
  }

  private static void refuse(Socket proxy) {
    try (proxy) {
      String head = "HTTP/1.1 503 Starting\r\nConnection: close\r\nContent-Length: %d\r\n\r\n";
      proxy
          .getOutputStream()
          .write((head.formatted(STARTING.length()) + STARTING).getBytes(ISO_8859_1));
      proxy.getInputStream().readAllBytes();
    } catch (IOException closed) {
      // The proxy has its answer.
    }
  }

  void breakConnections() throws IOException {
    for (Socket socket : open) {
      socket.close();
    }
  }

  private void accept(ServerSocket listener) {
    try {
      while (true) {
        Socket proxy = listener.accept();
        if (starting.contains(listener.getLocalPort())) {
          threads.execute(() -> refuse(proxy));
          continue;
        }
        Socket server = anonymous.getSocketFactory().createSocket("localhost", peer);
        threads.execute(() -> copy(proxy, server, false));
        threads.execute(() -> copy(server, proxy, true));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void copy(Socket from, Socket to, boolean isAnswer) {
    open.add(from);
    try (from;
        to) {
      to.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      byte[] piece = new byte[1 << 15];
      for (int size = in.read(piece); size >= 0; size = in.read(piece)) {
        String text = new String(piece, 0, size, ISO_8859_1);
        if (isAnswer && text.contains(IN_ANSWER_TO_A_WRITE) && losesAnswer.getAndSet(false)) {
          return;
        }
        out.write(piece, 0, size);
      }
    } catch (IOException broken) {
      // Both sockets are closed, as after the end of the stream.
    } finally {
      open.remove(from);
    }
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket listener : listeners) {
      listener.close();
    }
    breakConnections();
    threads.shutdownNow();
  }
}
