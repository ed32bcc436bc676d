package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.Ports;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;

/**
 * The peers of a {@link MeshTest}, numbered from 0, and the faults that a test can cause. One
 * thread at a time may cause faults.
 */
public final class MeshCluster {
  private static final int MAX_PEERS = 9;
  private static final String TRUST_LIST = "mesh.pbft.trust-list";

  private final Path folder;
  private final ProxyNetwork network;
  private final List<TestPeer> peers;
  private final List<Config> peerSettings = new ArrayList<>();
  private final List<StartReport> startReports = new ArrayList<>();

  /** The peers that this object has killed or frozen. */
  private final Set<Integer> stopped = new HashSet<>();

  MeshCluster(String test, MeshTest wanted) {
    if (wanted.peers() < 1 || wanted.peers() > MAX_PEERS) {
      throw new IllegalArgumentException(
          "peers = %d is not in 1 to %d".formatted(wanted.peers(), MAX_PEERS));
    }
    Config common = ApplicationSettings.of(wanted);
    this.folder = Folders.createTemporary("test");
    this.network = new ProxyNetwork(wanted.peers());
    this.peers =
        IntStream.range(0, wanted.peers())
            .mapToObj(index -> newPeer(test, index, wanted, common))
            .toList();
  }

  private TestPeer newPeer(String test, int index, MeshTest wanted, Config common) {
    String name = "p" + index;
    int http = Ports.free();
    Path executions = folder.resolve(name + ".executions");
    Map<String, Object> own = new HashMap<>();
    own.put("mesh.peer-name", name);
    own.put("mesh.expect", wanted.peers());
    own.put("mesh.http.port", http);
    own.put("mesh.data-dir", folder.resolve(name).toString());
    own.put("mesh.tasks.execution-log", executions.toString());
    if (wanted.application().length > 0) {
      StartReport report = new StartReport(name, folder.resolve(name + ".start"));
      startReports.add(report);
      own.put(StartReport.SETTING, report.file().toString());
    }
    if (wanted.pbft()) {
      own.put(TRUST_LIST, addToTrustList(name, index).toString());
    }
    Config addresses = network.settings(index);
    if (!wanted.pbft() && !common.hasPath(TRUST_LIST)) {
      addresses = addresses.withoutPath("mesh.pbft"); // the peer would warn of an unused setting
    }
    Config settings =
        ApplicationSettings.withStarter(
            ConfigFactory.parseMap(own).withFallback(addresses).withFallback(common));
    peerSettings.add(settings);
    if (wanted.mode() == MeshTest.Mode.ONE_JVM) {
      return new InJvmPeer(settings, unplugged -> network.setUnplugged(index, unplugged));
    }
    try {
      Path file =
          Files.writeString(
              folder.resolve(name + ".conf"),
              settings.root().render(ConfigRenderOptions.concise()));
      return new PeerProcess(
          name,
          PeerLogs.of(test, name),
          PeerAddress.local(http),
          executions,
          List.of(),
          List.of("up", "--config=" + file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path addToTrustList(String name, int index) {
    String line =
        TrustList.line(
            name, network.pbftAddress(index), SigningKey.in(folder.resolve(name)).publicKey());
    try {
      return Files.write(
          folder.resolve("trust-list"),
          List.of(line),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the settings in which a peer differs from the defaults, such as its {@code
   * mesh.data-dir}.
   */
  public Config settings(int index) {
    return peerSettings.get(index);
  }

  public List<TestPeer> peers() {
    return peers;
  }

  public TestPeer peer(int index) {
    return peers.get(index);
  }

  /** Returns an HTTP client for a peer. */
  public TestClient client(int index) {
    return peer(index).client();
  }

  /** Returns the HTTP addresses of all peers, in the form of {@code MESH_URL}. */
  public String urls() {
    return peers.stream()
        .map(peer -> peer.address().base().toString())
        .collect(Collectors.joining(","));
  }

  /**
   * Returns the Java API of a peer in this JVM. Call this method again after a fault, because the
   * peer may have replaced its actor system.
   */
  public Mesh mesh(int index) {
    if (peer(index) instanceof InJvmPeer local) {
      return local.mesh();
    }
    throw new IllegalStateException(
        "peer %d is another process; use client(%d), or mode = ONE_JVM".formatted(index, index));
  }

  /** Kills a peer without notifying the other peers. The peer keeps its data. */
  public void kill(int index) {
    peer(index).kill();
    stopped.add(index);
  }

  /** Starts a killed peer again. */
  public void restart(int index) {
    peer(index).start();
    stopped.remove(index);
  }

  /** Freezes the process of a peer, like a very long garbage collection. */
  public void freeze(int index) {
    peer(index).freeze();
    stopped.add(index);
  }

  public void resume(int index) {
    peer(index).resume();
    stopped.remove(index);
  }

  /** Cuts the link between two peers, in both directions. Clients still reach both. */
  public void cut(int one, int other) {
    network.cut(one, other);
  }

  /** Cuts all links of a peer. */
  public void isolate(int index) {
    network.isolate(index);
  }

  /** Repairs all links. */
  public void heal() {
    network.heal();
  }

  /**
   * Waits until all peers accept writes, except the peers that {@link #kill} or {@link #freeze} has
   * stopped.
   */
  public void awaitHealthy() {
    List<TestPeer> running =
        IntStream.range(0, peers.size())
            .filter(index -> !stopped.contains(index))
            .mapToObj(this::peer)
            .toList();
    running.forEach(peer -> peer.awaitHealth("ok"));
    for (TestPeer peer : running) {
      await(peer.name() + " reaches a leader of each group")
          .atMost(TestPeer.TIMEOUT)
          .pollDelay(Duration.ZERO)
          .ignoreException(UncheckedIOException.class)
          .until(() -> reachesLeaders(peer.client(), running));
    }
  }

  private static boolean reachesLeaders(TestClient client, List<TestPeer> running) {
    List<String> ids = running.stream().map(peer -> peer.client().id()).toList();
    TestClient.Reply groups = client.get("/v1/consensus");
    return groups.status() == 200
        && groups
            .body()
            .valueStream()
            .allMatch(group ->
                ids.contains(group.path("leader").asText()) || group.path("hasQuorum").asBoolean())
        && client.health().equals(Optional.of("ok"));
  }

  /** Waits until the applications have started at all peers, and fails if a start has failed. */
  void awaitApplications() {
    await("MeshApplication.start has returned at every peer")
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() ->
            startFailure().isPresent() || startReports.stream().allMatch(StartReport::isWritten));
    startFailure().ifPresent(Assertions::fail);
  }

  /** Returns why an application has not started, at the first peer that reports a failure. */
  Optional<String> startFailure() {
    return startReports.stream().flatMap(it -> it.failure().stream()).findFirst();
  }

  /** Kills all peers, and deletes their data. */
  void destroy() {
    try (network) {
      peers.forEach(TestPeer::kill);
    }
    Folders.delete(folder);
  }
}
