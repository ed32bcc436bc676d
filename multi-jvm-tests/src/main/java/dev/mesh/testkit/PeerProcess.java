package dev.mesh.testkit;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * A real peer: {@code mesh up} in its own JVM, to which tests can send signals. After a restart, it
 * has the same folder and ports. Used by one thread.
 */
@API(status = API.Status.INTERNAL)
public final class PeerProcess implements TestPeer, AutoCloseable {

  static final String MAIN = "dev.mesh.cli.Main";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final String name;
  private final Path log;
  private final Path executionLog;
  private final List<String> arguments;
  private final List<String> commandPrefix;
  private final PeerAddress address;
  private final TestClient client;
  private ChildJvm jvm;

  /**
   * @param address the address at which the peer serves clients
   * @param commandPrefix the command that runs the peer in another environment; empty for none
   * @param arguments the arguments of {@code mesh}
   */
  public PeerProcess(
      String name,
      Path log,
      PeerAddress address,
      Path executionLog,
      List<String> commandPrefix,
      List<String> arguments) {
    this.name = name;
    this.log = log;
    this.executionLog = executionLog;
    this.commandPrefix = List.copyOf(commandPrefix);
    this.arguments = List.copyOf(arguments);
    this.address = address;
    this.client = new TestClient(address);
  }

  @Override
  public void start() {
    start(ClassArchive.CLASS_PATH, ClassArchive.OPTIONS);
  }

  /**
   * Starts the peer with another build, given as its {@code mesh-runtime} jar beside the folder
   * {@code lib}.
   *
   * @param application classes whose jars or folders the peer needs, too
   */
  public void startBuild(Path jar, Class<?>... application) {
    start(classPathOf(jar, application), List.of());
  }

  /** Returns a class path with the jar of a build, and the jars or folders of these classes. */
  public static String classPathOf(Path jar, Class<?>... application) {
    return Stream.concat(Stream.of(jar), Stream.of(application).map(PeerProcess::locationOf))
        .map(Path::toString)
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Returns the jar or the folder from which a class was loaded. */
  public static Path locationOf(Class<?> type) {
    return Path.of(URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString()));
  }

  private void start(String classPath, List<String> options) {
    if (jvm != null && jvm.isAlive()) {
      throw new IllegalStateException(name + " is already running as process " + jvm.pid());
    }
    jvm = ChildJvm.start(name, log, commandPrefix, classPath, options, MAIN, arguments);
  }

  /** Returns the command line that a script can use to start {@code mesh}. */
  public static List<String> meshCommand() {
    return ChildJvm.javaCommand(ClassArchive.CLASS_PATH, ClassArchive.OPTIONS, MAIN);
  }

  /** Runs {@code mesh} with arguments. */
  public static ChildJvm startCommand(String name, Path log, List<String> arguments) {
    return ChildJvm.start(
        name, log, List.of(), ClassArchive.CLASS_PATH, ClassArchive.OPTIONS, MAIN, arguments);
  }

  /**
   * Starts an application that embeds the mesh. The application's output goes to the test's log
   * folder.
   */
  public static ChildJvm startApplication(
      String test, String name, String mainClass, List<String> arguments) {
    return ChildJvm.start(
        name,
        PeerLogs.of(test, name),
        List.of(),
        ClassArchive.CLASS_PATH,
        ClassArchive.OPTIONS,
        mainClass,
        arguments);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Path executionLog() {
    return executionLog;
  }

  /** Returns the command line arguments of the process. */
  public List<String> arguments() {
    return arguments;
  }

  @Override
  public PeerAddress address() {
    return address;
  }

  @Override
  public TestClient client() {
    return client;
  }

  public ChildJvm jvm() {
    return jvm;
  }

  @Override
  public void awaitHealth(String wanted) {
    await(name + " is " + wanted)
        .atMost(TIMEOUT)
        .pollInterval(POLL_INTERVAL)
        .failFast(this::checkAlive)
        .until(client::health, Optional.of(wanted)::equals);
  }

  private void checkAlive() {
    if (!jvm.isAlive()) {
      throw new AssertionError(name + " has ended:\n" + jvm.logTail());
    }
  }

  @Override
  public void kill() {
    close();
  }

  @Override
  public void freeze() {
    jvm.signal("STOP");
  }

  @Override
  public void resume() {
    jvm.signal("CONT");
  }

  /** Stops the process with SIGTERM, and returns its exit code. */
  public int stop() {
    jvm.signal("TERM");
    return jvm.awaitExit(TIMEOUT);
  }

  /** Kills the process if it was started. */
  @Override
  public void close() {
    if (jvm != null) {
      jvm.close();
    }
  }
}
