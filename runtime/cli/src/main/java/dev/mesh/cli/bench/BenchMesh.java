package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.BenchClient;
import dev.mesh.cli.bench.load.BenchLoad;
import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.cli.bench.load.SpreadLoad;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.client.Credentials;
import dev.mesh.failures.Failures;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The peers of a benchmark, each in a separate process. Gives access to each peer's {@link
 * BenchServer}.
 */
final class BenchMesh implements AutoCloseable {
  static final int REPLICAS = 3;
  static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration MAX_WARM_UP = Duration.ofMinutes(2);
  private static final int CONNECT_MILLIS = 200;
  private static final int ANSWER_MILLIS = 2000;
  private static final long POLL_MILLIS = 20;

  /**
   * Turns the execution log off, because logging a task's start costs as much as running a small
   * task.
   */
  private static final String NO_EXECUTION_LOG = "mesh.tasks.execution-log = \"\"\n";

  /**
   * The processes of a mesh.
   *
   * @param folder the folder for their files, which {@link #close} deletes
   */
  record Peers(Path folder, int count, String javaOptions) {
    /** Describes peers in a new temporary folder. */
    Peers(int count, String javaOptions) {
      this(Folders.createTemporary("bench"), count, javaOptions);
    }
  }

  /** Each peer writes the port of its {@link BenchServer} to a file in this folder. */
  private final Path ports;

  private final LocalMesh mesh;

  /**
   * Prepares the peers without starting them.
   *
   * @param secure whether the peers use TLS with each other
   * @param settings the peers' settings, in HOCON
   * @param options further options of each peer
   */
  BenchMesh(boolean secure, String settings, String... options) {
    this(new Peers(REPLICAS, ""), secure, settings, options);
  }

  /** Prepares any number of peers. */
  BenchMesh(Peers peers, boolean secure, String settings, String... options) {
    ports = peers.folder().resolve("ports");
    Folders.create(ports);
    List<String> command = new ArrayList<>();
    Collections.addAll(command, LocalMesh.launcher(), "bench", "peer", "--ports", ports.toString());
    Collections.addAll(command, options);
    mesh = prepare(command, peers, secure, settings);
  }

  /** Prepares peers that run {@code command} without an execution log. A signal stops them. */
  static LocalMesh prepare(List<String> command, Peers peers, boolean secure, String settings) {
    Optional<Path> keys = secure ? Optional.of(makeKeys(peers.folder())) : Optional.empty();
    List<String> words = new ArrayList<>(command);
    keys.ifPresent(file -> words.add("--secure=" + file));
    LocalMesh mesh =
        new LocalMesh(
            words,
            peers.javaOptions(),
            peers.folder(),
            peers.count(),
            NO_EXECUTION_LOG + settings,
            keys.map(Credentials::of).orElse(Credentials.NONE));
    mesh.onSignal(mesh::stop);
    return mesh;
  }

  private static Path makeKeys(Path folder) {
    KeyFolder keys = new KeyFolder(folder);
    try {
      keys.init();
      return keys.issue(KeyFolder.FIRST, List.of(), Duration.ofDays(1));
    } catch (GeneralSecurityException | IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot make keys in %s: %s".formatted(folder, Failures.describe(e)));
    }
  }

  void start() {
    mesh.startAll(READY_TIMEOUT);
  }

  /** Starts a killed peer again, with its old data, and waits until it serves the counter. */
  void restart(int peer) {
    Folders.delete(ports.resolve(mesh.name(peer)));
    mesh.start(peer);
    mesh.awaitReady(READY_TIMEOUT);
    awaitPort(peer);
  }

  /** Waits until the server of a peer runs, and returns its port. */
  int awaitPort(int peer) {
    return Pause.untilFound(READY_TIMEOUT, POLL_MILLIS, () -> port(peer))
        .orElseThrow(() ->
            CliException.timedOut(mesh.name(peer) + " did not serve within " + READY_TIMEOUT));
  }

  /** Returns the ports of all peers, beginning with a peer that carries out requests. */
  List<Integer> awaitServingPorts() {
    int first = awaitServingPeer();
    return IntStream.range(0, mesh.size())
        .mapToObj(i -> awaitPort((first + i) % mesh.size()))
        .toList();
  }

  /** Loads one of these servers, and prints the first seconds when they are over. */
  SteadyRun.Outcome measure(List<Integer> servers, BenchReport report) {
    BenchOptions options = report.options();
    return run(servers, options.outstanding, options.payload)
        .measure(options.warmUp(MAX_WARM_UP), options.duration(), report::printFirst);
  }

  /**
   * Spreads the load over the servers of all peers, and measures the processor time of each peer.
   */
  SteadyRun.Outcome measureAll(BenchReport report) {
    BenchOptions options = report.options();
    List<Integer> all = IntStream.range(0, mesh.size()).mapToObj(this::awaitPort).toList();
    List<BenchLoad> loads = new ArrayList<>();
    for (int peer = 0; peer < Math.min(all.size(), options.outstanding); peer++) {
      int port = all.get(peer);
      int share = (options.outstanding + all.size() - 1 - peer) / all.size();
      loads.add(new BenchClient(List.of(port), share, options.payload));
    }
    return new SteadyRun(
            new SpreadLoad(loads), new SteadyRun.Usage(mesh::processorTimes, this::syncs))
        .listingPeers()
        .measure(options.warmUp(MAX_WARM_UP), options.duration(), report::printFirst);
  }

  /** Loads one of these servers until the peers are warm. */
  void warmUp(List<Integer> servers, int outstanding, BenchOptions options) {
    run(servers, outstanding, options.payload).warmUp(options.warmUp(MAX_WARM_UP));
  }

  SteadyRun run(List<Integer> servers, int outstanding, int payloadBytes) {
    return new SteadyRun(
        new BenchClient(servers, outstanding, payloadBytes),
        new SteadyRun.Usage(mesh::processorTimes, this::syncs));
  }

  LocalMesh peers() {
    return mesh;
  }

  /**
   * Finds a peer that carries out requests. In the counter benchmark, that peer is the group's
   * leader.
   */
  int awaitServingPeer() {
    return Pause.untilFound(
            READY_TIMEOUT,
            POLL_MILLIS,
            () -> IntStream.range(0, mesh.size()).boxed().filter(this::canCommit).findFirst())
        .orElseThrow(
            () -> CliException.timedOut("the group elected no leader within " + READY_TIMEOUT));
  }

  private boolean canCommit(int peer) {
    return port(peer).filter(port -> send(port, new byte[1]) > 0).isPresent();
  }

  /** Returns the port of a peer's server; empty until the server runs. */
  Optional<Integer> port(int peer) {
    return readPort(ports.resolve(mesh.name(peer)));
  }

  /** Waits until a peer serves, and returns the port at which it adds to the {@link Backlog}. */
  int awaitBacklogPort(int peer) {
    awaitPort(peer);
    return readPort(ports.resolve(mesh.name(peer) + Backlog.PORT_SUFFIX)).orElseThrow();
  }

  private static Optional<Integer> readPort(Path file) {
    try {
      return Files.exists(file)
          ? Optional.of(Integer.valueOf(Files.readString(file)))
          : Optional.empty();
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot read %s: %s".formatted(file, Failures.describe(e)));
    }
  }

  /** Returns the number of fsyncs that all peers have done so far. */
  private long syncs() {
    long all = 0;
    for (int peer = 0; peer < mesh.size(); peer++) {
      all += send(port(peer).orElseThrow(), BenchServer.SYNCS, new byte[0]);
    }
    return all;
  }

  /** Sends one command and returns the answer, or {@link BenchServer#FAILED} if there is none. */
  static long send(int port, byte[] payload) {
    return send(port, 1, payload);
  }

  private static long send(int port, long number, byte[] payload) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), CONNECT_MILLIS);
      socket.setSoTimeout(ANSWER_MILLIS);
      socket.setTcpNoDelay(true);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      byte[] request = new byte[BenchServer.REQUEST_HEADER + payload.length];
      ByteBuffer.wrap(request).putInt(payload.length).putLong(number).put(payload);
      out.write(request);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      in.readLong();
      return in.readLong();
    } catch (IOException e) {
      return BenchServer.FAILED;
    }
  }

  @Override
  public void close() {
    mesh.close();
  }
}
