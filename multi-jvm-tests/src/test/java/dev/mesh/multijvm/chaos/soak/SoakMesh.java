package dev.mesh.multijvm.chaos.soak;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.sagas.ShopAtPeer;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.testkit.ApplicationStarter;
import dev.mesh.testkit.LinkQuality;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.ProxyNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/**
 * Five peers with the default failure detection, on a network whose links can be cut. Peers are
 * numbered from 0. The first {@link #ELDERS} are never restarted, so that their leaks add up. Any
 * thread may call {@link #peer}; the other methods are for one thread.
 */
final class SoakMesh implements AutoCloseable {
  static final int PEERS = 5;
  static final int ELDERS = 2;

  /** Short, so that the stored tasks stop growing during the warm-up. */
  static final Duration RETENTION = Duration.ofMinutes(5);

  /** Short, so that the write-ahead log does not hide the size of the data. */
  static final long MAX_LOG_BYTES = 4L << 20;

  private static final int HOSTS = 12;
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  private final Path folder;
  private final Path effects;
  private final ProxyNetwork network = new ProxyNetwork(HOSTS);
  private final Deque<Integer> freeHosts = new ArrayDeque<>();
  private final Map<Peer, Integer> hosts = new LinkedHashMap<>();
  private final List<Peer> peers = new CopyOnWriteArrayList<>();
  private int names;

  /** A peer, and the number of founders that it expects. */
  record Peer(PeerProcess process, Machine machine, int expect, Path log) {
    String name() {
      return process.name();
    }
  }

  /** Prepares the peers, and does not start them. */
  SoakMesh(Path folder, Path effects) throws IOException, InterruptedException {
    this.folder = folder;
    this.effects = effects;
    IntStream.range(0, HOSTS).forEach(freeHosts::add);
    while (peers.size() < PEERS) {
      peers.add(newPeer(PEERS));
    }
  }

  /** Prepares a peer on a free host. */
  Peer newPeer(int expect) throws IOException, InterruptedException {
    int number = names++;
    String name = "p" + number;
    Machine machine = new Machine(folder, name);
    if (number >= ELDERS) {
      machine.mountSmallDisk();
    }
    Path log = PeerLogs.of(ChaosSoak.NAME, name);
    PeerProcess process =
        new PeerProcess(
            name,
            log,
            PeerAddress.local(Ports.free()),
            effects,
            number == 0 ? List.of() : machine.commandPrefix(),
            List.of("up", "--config=" + folder.resolve(name + ".conf")));
    Peer peer = new Peer(process, machine, expect, log);
    hosts.put(peer, freeHosts.remove());
    return peer;
  }

  Peer peer(int index) {
    return peers.get(index);
  }

  List<Peer> peers() {
    return List.copyOf(peers);
  }

  List<PeerAddress> addresses() {
    return peers.stream().map(peer -> peer.process().address()).toList();
  }

  /** Starts a peer, with the present addresses of all peers as its seeds. */
  void start(Peer peer) throws IOException {
    Map<String, Object> own =
        new HashMap<>(
            ApplicationStarter.settings(List.of(SoakApplication.class, ShopAtPeer.class)));
    own.put(SoakApplication.EFFECTS, effects.toAbsolutePath().toString());
    own.put("mesh.peer-name", peer.name());
    own.put("mesh.expect", peer.expect());
    own.put("mesh.seeds", peers.stream().map(this::hostAddress).toList());
    own.put("mesh.http.port", peer.process().address().base().getPort());
    own.put("mesh.data-dir", peer.machine().data().toString());
    own.put("mesh.store.max-log", MAX_LOG_BYTES);
    own.put("mesh.tasks.slots", 4);
    own.put("mesh.tasks.retention", RETENTION.toSeconds() + "s");
    Config settings = ConfigFactory.parseMap(own).withFallback(network.settings(hosts.get(peer)));
    Files.writeString(
        folder.resolve(peer.name() + ".conf"),
        settings.root().render(ConfigRenderOptions.concise()));
    peer.process().start();
  }

  /** Returns the address at which the other peers reach a peer. */
  String hostAddress(Peer peer) {
    return network.addresses().get(hosts.get(peer));
  }

  /** Moves a stopped peer to the host that has been free for the longest time. */
  void move(Peer peer) {
    freeHosts.add(hosts.put(peer, freeHosts.remove()));
  }

  /** Gives the number of a peer that has left to its successor. */
  void replace(int index, Peer successor) {
    Peer left = peers.set(index, successor);
    left.process().kill();
    freeHosts.add(hosts.remove(left));
    TestFolders.delete(left.machine().data());
  }

  /** Cuts all links between two sets of peers. */
  void cut(List<Integer> some, List<Integer> others) {
    for (int one : some) {
      others.forEach(other -> network.cut(hosts.get(peer(one)), hosts.get(peer(other))));
    }
  }

  /** Degrades all links of a peer. */
  void degrade(int one, LinkQuality quality) {
    peers.forEach(other -> network.degrade(hosts.get(peer(one)), hosts.get(other), quality));
  }

  void heal() {
    network.heal();
  }

  /** Waits until every peer reports a healthy mesh that could lose one more peer. */
  void awaitHealthy() {
    await("a healthy mesh")
        .atMost(RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .ignoreException(UncheckedIOException.class)
        .failFast("a peer has ended", () -> !ended().isEmpty())
        .untilAsserted(() -> peers.forEach(SoakMesh::assertHealthy));
  }

  private static void assertHealthy(Peer peer) {
    JsonNode status = peer.process().client().get("/v1/status").body();
    assertTrue(
        status.path("verdict").asText().equals("healthy")
            && status.path("safeToStopOne").asBoolean(),
        () ->
            "%s says %s %s %s"
                .formatted(
                    peer.name(),
                    status.path("verdict"),
                    status.path("problems"),
                    status.path("notSafeBecause")));
  }

  /** Returns the peers whose processes have ended. */
  List<Peer> ended() {
    return peers.stream().filter(peer -> !peer.process().jvm().isAlive()).toList();
  }

  @Override
  public void close() {
    try (network) {
      hosts.keySet().forEach(peer -> peer.process().kill());
    }
  }
}
