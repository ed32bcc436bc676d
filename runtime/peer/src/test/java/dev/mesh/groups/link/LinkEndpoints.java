package dev.mesh.groups.link;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Endpoints of streams over real sockets, each with its own event loop. */
final class LinkEndpoints implements AutoCloseable {
  static final MeshId MESH = new MeshId("0123456789abcdef0123456789abcdef");
  static final PeerId A = new PeerId("a");
  static final PeerId B = new PeerId("b");
  static final GroupId GROUP = new GroupId(7);
  static final int MAX_FRAME = 64 * 1024;

  private final Map<PeerId, Integer> ports = new ConcurrentHashMap<>();
  private final List<Endpoint> ends = new ArrayList<>();

  record Received(PeerId from, LinkMessage wrapped) {
    Message message() {
      return wrapped.message();
    }
  }

  static LinkMessage wrap(Message message) {
    return new LinkMessage(GROUP, -5, message);
  }

  /** Opens a peer without TLS, at any free port. */
  Endpoint open(PeerId self) {
    return open(self, MESH, 0, LinkTls.NONE);
  }

  Endpoint open(PeerId self, MeshId mesh, int port, LinkTls tls) {
    Endpoint end = new Endpoint(self, mesh, port, tls);
    ports.put(self, end.links.port());
    ends.add(end);
    return end;
  }

  /** Sets the port where the other peers look for {@code peer}. */
  void move(PeerId peer, int port) {
    ports.put(peer, port);
  }

  void end(Endpoint end) {
    ends.remove(end);
    end.close();
  }

  @Override
  public void close() {
    ends.forEach(Endpoint::close);
    ends.clear();
  }

  static Message heartbeat(long round) {
    return new Message.AppendEntries(3, 0, 0, List.of(), 0, round);
  }

  /** One peer, which records the messages that it receives. */
  final class Endpoint implements LinkTransport.Host {
    final List<Received> received = new CopyOnWriteArrayList<>();
    final List<PeerId> resolved = new CopyOnWriteArrayList<>();
    final List<Bytes> serviceMessages = new CopyOnWriteArrayList<>();
    final List<Boolean> probesAreAnswers = new CopyOnWriteArrayList<>();
    volatile long folderStamp;
    volatile long minFolderStamp;
    final AtomicInteger sent = new AtomicInteger();
    final EventLoop loop;
    final LinkTransport links;

    private Endpoint(PeerId self, MeshId mesh, int port, LinkTls tls) {
      loop = new EventLoop("test-loop-" + self.value(), Thread.currentThread().getThreadGroup());
      links =
          LinkTransport.open(
              new LinkTransport.Settings(
                  mesh,
                  self,
                  new LinkTransport.LocalAddresses("127.0.0.1", port, Optional.empty()),
                  MAX_FRAME,
                  1 << 20,
                  new LinkTransport.Timing(
                      Duration.ofSeconds(20), Duration.ofMillis(50), Duration.ofSeconds(2)),
                  tls),
              loop,
              this);
    }

    @Override
    public void onSent(int messages) {
      sent.addAndGet(messages);
    }

    @Override
    public void onMessage(PeerId from, LinkMessage message) {
      received.add(new Received(from, message));
    }

    @Override
    public void onMessage(PeerId from, Bytes message) {
      serviceMessages.add(message);
    }

    @Override
    public void onProbe(PeerId from, boolean isAnswer) {
      probesAreAnswers.add(isAnswer);
    }

    /** Connects to the peer if its port is known by now. */
    @Override
    public void resolve(PeerId peer) {
      resolved.add(peer);
      Integer port = ports.get(peer);
      if (port != null) {
        loop.execute(() -> links.connect(peer, "127.0.0.1", port));
      }
    }

    @Override
    public long folderStamp() {
      return folderStamp;
    }

    @Override
    public boolean isAdmitted(PeerId peer, long folderStamp) {
      return folderStamp >= minFolderStamp;
    }

    void send(PeerId to, Message message) {
      loop.execute(() -> links.send(to, wrap(message)));
    }

    void sendToService(PeerId to, Bytes message) {
      loop.execute(() -> links.send(to, message));
    }

    private void close() {
      links.close();
      loop.shutdown();
    }
  }
}
