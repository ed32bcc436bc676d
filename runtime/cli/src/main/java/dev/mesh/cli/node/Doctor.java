package dev.mesh.cli.node;

import com.sun.management.UnixOperatingSystemMXBean;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.failures.Failures;
import dev.mesh.http.wire.Limits;
import dev.mesh.peer.operations.StopNotes;
import dev.mesh.peer.settings.MeshSettings;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreSettings;
import dev.mesh.protocols.discovery.HostPort;
import dev.mesh.security.Exposure;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether this machine and its settings suit a peer. {@link SeedChecks} asks the other
 * peers. Methods block.
 */
public final class Doctor {
  private static final Logger LOG = LoggerFactory.getLogger(Doctor.class);
  private static final String HOST = "pekko.remote.artery.canonical.hostname";
  private static final String PORT = "pekko.remote.artery.canonical.port";
  private static final int SYNCS = 5;
  private static final double SLOW_SYNC_MILLIS = 50;
  private static final long SEED_WAIT_MILLIS = 2000;
  private static final int CONNECT_MILLIS = 1000;

  /** The most peers that {@link #findOtherReleases} asks. */
  private static final int MAX_ASKED = 8;

  private static final int MIB = 1 << 20;

  /** The earliest plausible time. A machine without a clock battery may start in 1970. */
  private static final Instant EARLIEST = Instant.parse("2026-01-01T00:00:00Z");

  private final Config config;
  private final Path folder;
  private final String bindHost;

  /** Whether the data folder had no store when this doctor was created. */
  private final boolean isNew;

  /**
   * @param given the configuration from {@link MeshNode#configuration}
   * @throws com.typesafe.config.ConfigException if a peer would refuse these settings
   */
  public Doctor(Config given) {
    this.folder = MeshSettings.of(given).dataDir().toAbsolutePath();
    this.isNew = !Files.exists(folder.resolve(Store.FILES));
    this.config = OwnAddress.completed(given);
    String bound = config.getString("pekko.remote.artery.bind.hostname");
    this.bindHost = bound.isEmpty() ? config.getString(HOST) : bound;
  }

  /** Runs all checks, whether or not the peer is running. */
  public List<Check> examine() {
    Exposure.check(config);
    boolean isRunning = Store.isInUse(folder);
    List<Check> checks = new ArrayList<>(examineMachine());
    checks.addAll(stoppedReplicas());
    if (canListen(bindHost, 0)) {
      checks.add(port(bindHost, PORT, "--port", isRunning));
      checks.add(port(config.getString("mesh.http.host"), "mesh.http.port", "--http", isRunning));
      if (config.getInt("mesh.replication.link-port") > 0) {
        checks.add(
            port(bindHost, "mesh.replication.link-port", "mesh.replication.link-port", isRunning));
      }
      checks.addAll(examineSeeds());
    }
    return checks;
  }

  /**
   * Logs the state of the machine in one line, and a warning for each problem. Does not check the
   * ports, because starting the peer reveals any port that is in use.
   */
  public void logMachine() {
    log(examineMachine());
  }

  /**
   * Checks the seeds, and logs the findings. A new peer waits up to two seconds for the answers, so
   * that the findings are logged before the peer joins. A peer that is a seed itself does not wait,
   * because the seeds may be starting together. Ignores seeds that do not answer.
   */
  public void logSeeds(ActorSystem<?> system) {
    CompletionStage<?> logged =
        Stages.each(
            otherSeeds(), seed -> new SeedChecks(system, seed).run().thenAccept(Doctor::log));
    if (isNew && !config.getStringList("mesh.seeds").contains(ownAddress())) {
      logged
          .toCompletableFuture()
          .completeOnTimeout(null, SEED_WAIT_MILLIS, TimeUnit.MILLISECONDS)
          .exceptionally(silence -> null)
          .join();
    }
  }

  /** Logs the good findings in one line, and a warning for each problem. */
  private static void log(List<Check> checks) {
    String good =
        checks.stream()
            .filter(it -> it.remedy().isEmpty())
            .map(Check::found)
            .collect(Collectors.joining("; "));
    if (!good.isEmpty()) {
      LOG.info("{}", good);
    }
    checks.stream().filter(it -> it.remedy().isPresent()).forEach(it -> LOG.warn("{}", it.text()));
  }

  private List<Check> examineMachine() {
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    List<Check> checks =
        new ArrayList<>(
            List.of(
                host(),
                Check.of(
                    "clock",
                    now.isAfter(EARLIEST),
                    "the time is " + now,
                    "set the clock, and run NTP")));
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      checks.add(openFiles(unix.getMaxFileDescriptorCount()));
    }
    Path existing =
        Stream.iterate(folder, Path::getParent).filter(Files::exists).findFirst().orElseThrow();
    try {
      checks.add(space(existing));
      checks.add(sync(existing));
    } catch (IOException e) {
      checks.add(
          Check.of(
              "disk",
              false,
              "%s cannot be written (%s)".formatted(existing, Failures.describe(e)),
              "choose another folder with --data"));
    }
    return checks;
  }

  private List<Check> stoppedReplicas() {
    try {
      return StopNotes.readFrom(folder).stream()
          .map(it -> Check.of("group", false, it.what(), it.remedy()))
          .toList();
    } catch (IOException e) {
      return List.of(
          Check.of("group", false, Failures.describe(e), "run this command as the peer's user"));
    }
  }

  private Check host() {
    String host = config.getString(HOST);
    String remedy = "name the address at which other peers reach this machine with --host";
    if (!canListen(bindHost, 0)) {
      return Check.of(
          "host", false, "'%s' is not an address of this machine".formatted(bindHost), remedy);
    } else if (new InetSocketAddress(host, 0).isUnresolved()) {
      return Check.of("host", false, "the name '%s' does not resolve".formatted(host), remedy);
    } else if (Exposure.isLoopback(bindHost)) {
      boolean areSeedsLocal =
          otherSeeds().stream()
              .allMatch(seed -> Exposure.isLoopback(HostPort.parse(seed).orElseThrow().host()));
      return Check.of("host", areSeedsLocal, "only this machine can reach " + host, remedy);
    }
    return Check.of("host", true, "this machine is " + host, remedy);
  }

  /** Clients get half of the descriptors; the store and the other peers need the rest. */
  static Check openFiles(long limit) {
    int needed = 2 * Limits.MAX_CONNECTIONS;
    return Check.of(
        "files",
        limit < 0 || limit >= needed,
        "the limit of open files is " + (limit < 0 ? "off" : limit),
        "raise it to %d with 'ulimit -n', or with LimitNOFILE for systemd".formatted(needed));
  }

  private Check space(Path existing) throws IOException {
    long freeMib = Files.getFileStore(existing).getUsableSpace() / MIB;
    long reserveMib = 2 * StoreSettings.of(config).maxLogBytes() / MIB;
    return Check.of(
        "disk",
        freeMib >= 2 * reserveMib,
        "%d MiB are free".formatted(freeMib),
        "free space in %s: below %d MiB, the peer refuses writes".formatted(existing, reserveMib));
  }

  private static Check sync(Path existing) throws IOException {
    if (Files.getFileStore(existing).type().equals("tmpfs")) {
      return Check.of(
          "fsync",
          false,
          existing + " is in memory, and is lost at a reboot",
          "choose a folder on a disk with --data");
    }
    long[] nanos = new long[SYNCS];
    Path file = Files.createTempFile(existing, ".doctor", "");
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
      for (int i = 0; i < SYNCS; i++) {
        long start = System.nanoTime();
        channel.write(ByteBuffer.allocate(4096));
        channel.force(false);
        nanos[i] = System.nanoTime() - start;
      }
    }
    Arrays.sort(nanos);
    double millis = nanos[SYNCS / 2] / 1e6;
    return Check.of(
        "fsync",
        millis < SLOW_SYNC_MILLIS,
        String.format(Locale.ROOT, "an fsync takes %.1f ms", millis),
        "use a faster disk, because every write waits for it");
  }

  private Check port(String host, String key, String option, boolean isRunning) {
    int port = config.getInt(key);
    boolean isFree = canListen(host, port);
    String use = isRunning ? "in use, and this peer runs" : "in use or forbidden";
    return Check.of(
        "port",
        isFree || isRunning,
        "%s is %s".formatted(new HostPort(host, port), isFree ? "free" : use),
        "stop the program that has it, or change " + option);
  }

  private static boolean canListen(String host, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(host, port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private List<String> otherSeeds() {
    return config.getStringList("mesh.seeds").stream()
        .filter(seed -> !seed.equals(ownAddress()))
        .toList();
  }

  private String ownAddress() {
    return config.getString(HOST) + ":" + config.getInt(PORT);
  }

  /**
   * Checks the seeds. For a new peer, the check listens on the peer's configured port, so an answer
   * proves that connections work in both directions. If the peer has run before, the check does not
   * use that port, because the peer may restart and need the port at any moment.
   */
  private List<Check> examineSeeds() {
    if (otherSeeds().isEmpty()) {
      return List.of();
    }
    boolean usesOwnPort = isNew && canListen(bindHost, config.getInt(PORT));
    return askOutsideCluster(
            usesOwnPort ? config.getInt(PORT) : 0, otherSeeds(), SeedChecks::runOrReportSilence)
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Returns those seeds and {@code contacts} that run another protocol version. Asks at most
   * {@value #MAX_ASKED}, and ignores peers that do not answer.
   */
  List<String> findOtherReleases(List<String> contacts) {
    List<String> running =
        Stream.concat(otherSeeds().stream(), contacts.stream())
            .distinct()
            .filter(address -> !address.equals(ownAddress()))
            .limit(MAX_ASKED)
            .filter(Doctor::isListening)
            .toList();
    if (running.isEmpty()) {
      return List.of();
    }
    List<Boolean> answers = askOutsideCluster(0, running, SeedChecks::isOtherRelease);
    return IntStream.range(0, running.size()).filter(answers::get).mapToObj(running::get).toList();
  }

  private static boolean isListening(String address) {
    HostPort peer = HostPort.parse(address).orElseThrow();
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(peer.host(), peer.port()), CONNECT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Asks peers at once, from a temporary actor system on {@code port}. */
  private <T> List<T> askOutsideCluster(
      int port, List<String> peers, Function<SeedChecks, CompletionStage<T>> question) {
    Map<String, Object> outsideCluster =
        Map.of(
            PORT,
            port,
            "pekko.remote.artery.bind.port",
            "",
            "pekko.actor.provider",
            "remote",
            "pekko.loglevel",
            "OFF",
            "pekko.extensions",
            List.of());
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            MeshNode.SYSTEM,
            ConfigFactory.parseMap(outsideCluster).withFallback(config));
    try {
      List<CompletionStage<T>> answers =
          peers.stream().map(peer -> question.apply(new SeedChecks(system, peer))).toList();
      return answers.stream().map(it -> it.toCompletableFuture().join()).toList();
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
