package dev.mesh.cli.client;

import com.typesafe.config.ConfigValueFactory;
import dev.mesh.client.ClientException;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.PrivateFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Peers on this machine for {@code mesh demo}, {@code mesh dev} and {@code mesh bench}. Each peer
 * is a process of its own, and one folder holds all their files. Not thread-safe, but any thread
 * may call {@link #stop} at any time.
 */
public final class LocalMesh implements AutoCloseable {
  /** Turns off the optimizing compiler, for peers that are too short-lived to benefit from it. */
  public static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);
  private static final long POLL_MILLIS = 100;
  private static final int TAIL_LINES = 15;
  private static final String SHORT_GRACE = "mesh.node.grace-period=1s";

  private final List<String> command;
  private final String javaOptions;
  private final Path folder;
  private final Optional<String> settings;
  private final Credentials credentials;
  private final List<Member> members;
  private final List<Process> started = new ArrayList<>();
  private boolean stopped;
  private Optional<OnSignal> onSignal = Optional.empty();

  /**
   * Prepares {@code count} peers on free ports, without starting them.
   *
   * @param command the command that starts a peer, without the options of {@code mesh up}
   * @param javaOptions options for the peers' JVMs; MESH_JAVA_OPTS overrides them
   * @param folder an existing folder for the peers' files
   * @param settings the peers' settings, in HOCON
   */
  public LocalMesh(
      List<String> command, String javaOptions, Path folder, int count, String settings) {
    this(command, javaOptions, folder, count, settings, Credentials.NONE);
  }

  /**
   * Prepares peers like the other constructor. If {@code command} starts secure peers, {@code
   * credentials} must contain the keys to connect to those peers.
   */
  public LocalMesh(
      List<String> command,
      String javaOptions,
      Path folder,
      int count,
      String settings,
      Credentials credentials) {
    this(
        command,
        javaOptions,
        folder,
        onFreePorts(count, credentials),
        Optional.of(settings),
        credentials);
  }

  private LocalMesh(
      List<String> command,
      String javaOptions,
      Path folder,
      List<Member> members,
      Optional<String> settings,
      Credentials credentials) {
    this.command = List.copyOf(command);
    this.javaOptions = javaOptions;
    this.folder = folder;
    this.settings = settings;
    this.credentials = credentials;
    this.members = members;
  }

  /**
   * Prepares peers whose ports count up from {@code port} and {@code http}. These peers get no file
   * with settings, and write no execution log.
   */
  public static LocalMesh onFixedPorts(
      List<String> command, Path folder, List<String> names, int port, int http) {
    List<Member> members =
        IntStream.range(0, names.size())
            .mapToObj(i -> Member.of(names.get(i), port + i, http + i, Credentials.NONE))
            .toList();
    return new LocalMesh(
        command,
        QUICK_COMPILER + " -D" + SHORT_GRACE,
        folder,
        members,
        Optional.empty(),
        Credentials.NONE);
  }

  private static List<Member> onFreePorts(int count, Credentials credentials) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> Member.of("demo-" + i, Ports.free(), Ports.free(), credentials))
        .toList();
  }

  /** Returns the command that starts a peer, without its options. */
  public static List<String> upCommand() {
    return List.of(launcher(), "up");
  }

  /** Returns the path of {@code runtime/bin/mesh}. */
  public static String launcher() {
    return launcherProperty("mesh.launcher");
  }

  public static Path projectFolder() {
    return Path.of(launcherProperty("mesh.project"));
  }

  private static String launcherProperty(String name) {
    String value = System.getProperty(name);
    if (value == null) {
      throw new CliException(
          ExitCode.FAILED, "this command needs runtime/bin/mesh; run it with that");
    }
    return value;
  }

  public Credentials credentials() {
    return credentials;
  }

  public int size() {
    return members.size();
  }

  public String name(int index) {
    return members.get(index).name();
  }

  public Path dataFolder(int index) {
    return dataOf(members.get(index));
  }

  public List<URI> urls() {
    return members.stream().map(Member::url).toList();
  }

  /** Runs {@code action} if a signal ends this process before the peers are stopped. */
  public synchronized void onSignal(Runnable action) {
    onSignal = Optional.of(new OnSignal(action));
  }

  /** Starts all peers, and waits until they are ready. */
  public void startAll(Duration limit) {
    for (int i = 0; i < members.size(); i++) {
      start(i);
    }
    awaitReady(limit);
  }

  /** Starts or restarts a peer. Each peer always uses the same folder and ports. */
  public synchronized void start(int index) {
    if (stopped) {
      throw new CliException(ExitCode.FAILED, "the peers have been stopped");
    }
    Member member = members.get(index);
    try {
      PrivateFiles.createFolder(dataOf(member));
      if (settings.isPresent()) {
        Files.writeString(
            configOf(member),
            SHORT_GRACE
                + "\nmesh.tasks.execution-log = "
                + ConfigValueFactory.fromAnyRef(executionLogOf(member).toString()).render()
                + "\n"
                + settings.get());
      }
      ProcessBuilder builder = new ProcessBuilder(commandOf(member));
      builder.environment().put("MESH_SKIP_BUILD", "1");
      builder
          .environment()
          .merge(
              "MESH_JAVA_OPTS",
              javaOptions,
              (environment, defaults) -> defaults + " " + environment);
      builder.redirectErrorStream(true);
      builder.redirectOutput(ProcessBuilder.Redirect.appendTo(logOf(member).toFile()));
      Process process = builder.start();
      process.getOutputStream().close();
      if (index < started.size()) {
        started.set(index, process);
      } else {
        started.add(process);
      }
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED,
          "cannot start peer %s: %s".formatted(member.name(), Failures.describe(e)));
    }
  }

  private List<String> commandOf(Member member) {
    List<String> line = new ArrayList<>(command);
    line.addAll(List.of("--name", member.name()));
    line.addAll(List.of("--port", Integer.toString(member.port())));
    line.addAll(List.of("--http", Integer.toString(member.http())));
    line.addAll(List.of("--data", dataOf(member).toString()));
    line.addAll(List.of("--seeds", String.join(",", seeds())));
    line.addAll(List.of("--expect", Integer.toString(members.size())));
    if (settings.isPresent()) {
      line.addAll(List.of("--config", configOf(member).toString()));
    }
    return line;
  }

  /**
   * Waits until every peer accepts writes.
   *
   * @throws CliException if a peer exits, or if the wait takes longer than {@code limit}
   */
  public void awaitReady(Duration limit) {
    long start = System.nanoTime();
    for (int i = 0; i < members.size(); i++) {
      MeshClient client = new MeshClient(List.of(members.get(i).url()), credentials, Duration.ZERO);
      while (!isReady(client)) {
        checkAlive(i);
        if (System.nanoTime() - start > limit.toNanos()) {
          throw new CliException(
              ExitCode.TIMED_OUT,
              "peer %s was not ready within %s%s"
                  .formatted(members.get(i).name(), limit, logTail(i)));
        }
        Pause.millis(POLL_MILLIS);
      }
    }
  }

  private static boolean isReady(MeshClient client) {
    try {
      return new RemoteOperator(client).health().value().status().equals(Health.OK);
    } catch (ClientException e) {
      return false;
    }
  }

  private synchronized void checkAlive(int index) {
    if (!started.get(index).isAlive()) {
      throw new CliException(
          ExitCode.FAILED, "peer %s ended%s".formatted(members.get(index).name(), logTail(index)));
    }
  }

  /** Kills a peer with SIGKILL, waits until it has ended, and returns its name. */
  public synchronized String kill(int index) {
    Process process = started.get(index);
    process.destroyForcibly();
    waitFor(process, STOP_TIMEOUT);
    return members.get(index).name();
  }

  /** Stops a peer with SIGTERM and returns its exit code. */
  public int terminate(int index) {
    Process process = process(index);
    process.destroy();
    if (!waitFor(process, STOP_TIMEOUT)) {
      throw new CliException(
          ExitCode.TIMED_OUT,
          "peer %s did not stop within %s".formatted(members.get(index).name(), STOP_TIMEOUT));
    }
    return process.exitValue();
  }

  public synchronized Process process(int index) {
    return started.get(index);
  }

  /**
   * Freezes a peer with SIGSTOP. The peer does nothing until {@link #resume}, but keeps its
   * connections.
   */
  public synchronized void freeze(int index) {
    signal(index, "STOP");
  }

  /** Resumes a frozen peer with SIGCONT. */
  public synchronized void resume(int index) {
    signal(index, "CONT");
  }

  private void signal(int index, String signal) {
    String pid = Long.toString(started.get(index).pid());
    try {
      Process sender = new ProcessBuilder("kill", "-" + signal, pid).inheritIO().start();
      if (!waitFor(sender, STOP_TIMEOUT) || sender.exitValue() != 0) {
        throw new CliException(ExitCode.FAILED, "kill -" + signal + " " + pid + " failed");
      }
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot run the command 'kill': " + Failures.describe(e));
    }
  }

  /** Kills all peers with SIGKILL. No peer can be started afterwards. */
  public synchronized void killAll() {
    stopped = true;
    started.forEach(Process::destroyForcibly);
    started.forEach(process -> waitFor(process, STOP_TIMEOUT));
    onSignal.ifPresent(OnSignal::close);
  }

  /** Stops all peers, and kills those that take too long. No peer can be started afterwards. */
  public synchronized void stop() {
    stopped = true;
    started.forEach(Process::destroy);
    for (Process process : started) {
      if (!waitFor(process, STOP_TIMEOUT)) {
        process.destroyForcibly();
        waitFor(process, STOP_TIMEOUT);
      }
    }
    onSignal.ifPresent(OnSignal::close);
  }

  /** Deletes the folder with all the peers' files. */
  public void delete() {
    Folders.delete(folder);
  }

  /** Kills the peers and deletes their files. */
  @Override
  public void close() {
    killAll();
    delete();
  }

  private List<String> seeds() {
    return members.stream().map(seed -> "127.0.0.1:" + seed.port()).toList();
  }

  /**
   * Returns the processor time that each peer has used; zero if the platform does not report it.
   */
  public synchronized List<Duration> processorTimes() {
    return started.stream()
        .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
        .toList();
  }

  public Path folder() {
    return folder;
  }

  /** Returns the execution logs that the peers have written. */
  public List<Path> executionLogs() {
    return members.stream().map(this::executionLogOf).filter(Files::exists).toList();
  }

  private Path dataOf(Member member) {
    return folder.resolve(member.name());
  }

  private Path configOf(Member member) {
    return folder.resolve(member.name() + ".conf");
  }

  private Path logOf(Member member) {
    return folder.resolve(member.name() + ".log");
  }

  private Path executionLogOf(Member member) {
    return folder.resolve(member.name() + ".executions");
  }

  private String logTail(int index) {
    Path log = logOf(members.get(index));
    try {
      List<String> lines = Files.readAllLines(log);
      return "; the end of "
          + log
          + ":\n"
          + String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    } catch (IOException e) {
      return "; cannot read its log %s: %s".formatted(log, Failures.describe(e));
    }
  }

  private static boolean waitFor(Process process, Duration limit) {
    try {
      return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * A peer.
   *
   * @param port the port for other peers
   * @param http the port for clients
   */
  private record Member(String name, int port, int http, URI url) {
    static Member of(String name, int port, int http, Credentials credentials) {
      URI url =
          URI.create((credentials.tls().isPresent() ? "https" : "http") + "://127.0.0.1:" + http);
      return new Member(name, port, http, url);
    }
  }
}
