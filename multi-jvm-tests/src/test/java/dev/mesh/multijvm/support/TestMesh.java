package dev.mesh.multijvm.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.cli.client.Ports;
import dev.mesh.testkit.PeerAddress;
import dev.mesh.testkit.PeerLogs;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A mesh on this machine. Each peer is a process with its own folder and knows all others as seeds.
 * Closing the mesh kills all peers. Used by one thread.
 */
public final class TestMesh implements AutoCloseable {
  /**
   * The tasks of tests only sleep or wait for a {@link Gate}, so the number of slots does not
   * depend on the processors.
   */
  public static final String TASK_SETTINGS = "mesh.tasks { slots = 4, exec.allow = [\"*\"] }\n";

  /**
   * The settings for fast failure detection. Tests run in the folder of their module, so the path
   * of the file is relative to it.
   */
  private static final String FAST_DETECTION =
      "include file(\"%s\")\n".formatted(Path.of("..", "config", "fast.conf").toAbsolutePath());

  /**
   * The time that a peer may take to leave. It is shorter than the time-out of a test that waits
   * for the peer to stop.
   */
  private static final Duration LEAVE_TIMEOUT = TestPeer.TIMEOUT.minusSeconds(15);

  private final List<PeerProcess> peers;

  private TestMesh(List<PeerProcess> peers) {
    this.peers = List.copyOf(peers);
  }

  /**
   * The host of a peer.
   *
   * @param address the address of its network interface
   * @param commandPrefix the command that runs another command on this host; empty for this machine
   */
  public record Host(String address, List<String> commandPrefix) {
    private static final Host LOCAL = new Host("127.0.0.1", List.of());

    private boolean isLocal() {
      return equals(LOCAL);
    }
  }

  /**
   * Prepares peers on the loopback address, and does not start them.
   *
   * @param test the name of the test, which is also the folder of the logs
   * @param folder contains a data folder for each peer, with the peer's name
   * @param expect the number of peers that form the mesh at first
   */
  public static TestMesh of(String test, Path folder, int count, int expect) {
    return onHosts(test, folder, Collections.nCopies(count, Host.LOCAL), expect);
  }

  /** Prepares peers that form the mesh together, with further settings in HOCON. */
  public static TestMesh withSettings(String test, Path folder, int count, String settings) {
    List<Host> hosts = Collections.nCopies(count, Host.LOCAL);
    return prepare(test, folder, hosts, i -> List.of("--expect=" + count), i -> settings);
  }

  /** Prepares a peer on each of these hosts, and does not start them. */
  public static TestMesh onHosts(String test, Path folder, List<Host> hosts, int expect) {
    return prepare(test, folder, hosts, i -> List.of("--expect=" + expect), i -> "");
  }

  /** Prepares a peer on each of these hosts, with the settings for fast failure detection. */
  public static TestMesh withFastDetection(String test, Path folder, List<Host> hosts) {
    return prepare(
        test, folder, hosts, i -> List.of("--expect=" + hosts.size()), i -> FAST_DETECTION);
  }

  /** Prepares two peers and, as the third, a witness. */
  public static TestMesh withWitness(String test, Path folder) {
    return prepare(
        test,
        folder,
        Collections.nCopies(3, Host.LOCAL),
        i -> i == 2 ? List.of("--expect=3", "--witness") : List.of("--expect=3"),
        i -> "");
  }

  /**
   * Prepares peers of unequal speed, with the settings for fast failure detection.
   *
   * @param slots the number of tasks that each peer runs at once
   * @param expect the number of peers that form the mesh at first
   */
  public static TestMesh unequal(
      String test, Path folder, List<Host> hosts, List<Integer> slots, int expect) {
    return prepare(
        test,
        folder,
        hosts,
        i -> List.of("--expect=" + expect),
        i -> FAST_DETECTION + "mesh.tasks.slots = " + slots.get(i) + "\n");
  }

  /**
   * Prepares a mesh that the first peer forms alone and the others join later. Peers leave the mesh
   * when they are stopped. A killed peer is replaced after {@code replaceAfter}.
   */
  public static TestMesh growing(String test, Path folder, int count, Duration replaceAfter) {
    String settings =
        """
        mesh {
          node { leave-on-stop = on, leave-timeout = %dms }
          replication { groups = 8, replace-after = %dms }
        }
        """
            .formatted(LEAVE_TIMEOUT.toMillis(), replaceAfter.toMillis());
    return prepare(
        test,
        folder,
        Collections.nCopies(count, Host.LOCAL),
        i -> i == 0 ? List.of("--expect=1") : List.of(),
        i -> settings);
  }

  private static TestMesh prepare(
      String test,
      Path folder,
      List<Host> hosts,
      IntFunction<List<String>> options,
      IntFunction<String> settings) {
    List<Integer> ports = hosts.stream().map(host -> Ports.free()).toList();
    String seeds =
        IntStream.range(0, hosts.size())
            .mapToObj(i -> hosts.get(i).address() + ":" + ports.get(i))
            .collect(Collectors.joining(","));
    List<PeerProcess> peers = new ArrayList<>();
    for (int i = 0; i < hosts.size(); i++) {
      String name = "p" + (i + 1);
      Host host = hosts.get(i);
      int http = Ports.free();
      Path executions = folder.resolve(name + ".executions");
      Path config =
          write(
              folder.resolve(name + ".conf"), configuration(host, executions) + settings.apply(i));
      List<String> arguments = new ArrayList<>(options.apply(i));
      arguments.addAll(
          0,
          List.of(
              "up",
              "--name=" + name,
              "--port=" + ports.get(i),
              "--http=" + http,
              "--data=" + folder.resolve(name),
              "--seeds=" + seeds,
              "--config=" + config));
      PeerAddress address = new PeerAddress(URI.create("http://" + host.address() + ":" + http));
      peers.add(
          new PeerProcess(
              name, PeerLogs.of(test, name), address, executions, host.commandPrefix(), arguments));
    }
    return new TestMesh(peers);
  }

  private static String configuration(Host host, Path executionLog) {
    String work = TASK_SETTINGS + "mesh.tasks.execution-log = \"%s\"\n".formatted(executionLog);
    return host.isLocal()
        ? work
        : work + "mesh { http.host = \"%s\", security.insecure = on }\n".formatted(host.address());
  }

  private static Path write(Path file, String content) {
    try {
      return Files.writeString(file, content, UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts all peers, and waits until all are healthy. */
  public TestMesh startAll() {
    peers.forEach(PeerProcess::start);
    peers.forEach(peer -> peer.awaitHealth("ok"));
    return this;
  }

  /** Sends SIGTERM twice to all peers at once, and checks that each exits with code 0. */
  public void stopAll() {
    peers.forEach(peer -> peer.jvm().signal("TERM"));
    peers.forEach(peer -> peer.jvm().signal("TERM"));
    for (PeerProcess peer : peers) {
      assertEquals(0, peer.jvm().awaitExit(TestPeer.TIMEOUT), peer.jvm()::logTail);
    }
  }

  /** Kills all peers at once with SIGKILL. */
  public void killAll() {
    peers.forEach(peer -> peer.jvm().signal("KILL"));
    peers.forEach(peer -> peer.jvm().awaitExit(TestPeer.TIMEOUT));
  }

  /** Returns a peer by its index, from 0. */
  public PeerProcess peer(int index) {
    return peers.get(index);
  }

  public List<PeerProcess> peers() {
    return peers;
  }

  @Override
  public void close() {
    peers.forEach(PeerProcess::close);
  }
}
