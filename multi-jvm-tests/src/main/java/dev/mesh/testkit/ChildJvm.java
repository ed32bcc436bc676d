package dev.mesh.testkit;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * A JVM that was started by a test. Its output is appended to a log file. It is killed when the
 * test's JVM ends. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ChildJvm implements AutoCloseable {
  private static final List<String> OPTIONS =
      List.of(
          "-Xmx256m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-Dfile.encoding=UTF-8",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");
  private static final String TEST_LOGGING = "logback-test.xml";
  private static final int TAIL_BYTES = 8 * 1024;

  private final String name;
  private final Path log;
  private final Process process;

  private ChildJvm(String name, Path log, Process process) {
    this.name = name;
    this.log = log;
    this.process = process;
  }

  /**
   * Starts a JVM.
   *
   * @param commandPrefix a command such as {@code nsenter} that runs the JVM in another
   *     environment; empty for none
   * @param options JVM options in addition to the common ones
   */
  public static ChildJvm start(
      String name,
      Path log,
      List<String> commandPrefix,
      String classPath,
      List<String> options,
      String mainClass,
      List<String> arguments) {
    List<String> command = new ArrayList<>(commandPrefix);
    command.addAll(javaCommand(classPath, options, mainClass));
    command.addAll(arguments);
    try {
      Files.createDirectories(log.toAbsolutePath().getParent());
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
      return new ChildJvm(name, log, process);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start %s with its log in %s".formatted(name, log), e);
    }
  }

  static List<String> javaCommand(String classPath, List<String> options, String mainClass) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(OPTIONS);
    Optional.ofNullable(ChildJvm.class.getClassLoader().getResource(TEST_LOGGING))
        .ifPresent(url -> command.add("-Dlogback.configurationFile=" + url));
    command.addAll(options);
    command.addAll(List.of("-cp", classPath, mainClass));
    return command;
  }

  /**
   * Runs the main class of a test in a new JVM, with the class path of the tests.
   *
   * @param commandPrefix as for {@link #start}
   * @param test the name of the test, which is also the folder of the log
   * @param options JVM options in addition to the common ones
   */
  public static ChildJvm startTest(
      List<String> commandPrefix,
      String test,
      Class<?> main,
      List<String> options,
      List<String> arguments) {
    return start(
        test,
        PeerLogs.of(test, "test"),
        commandPrefix,
        testClassPath(),
        options,
        main.getName(),
        arguments);
  }

  /**
   * Returns the class path of the tests. Surefire and Failsafe start the JVM with a jar that only
   * refers to the class path, and put the real class path in a system property.
   */
  public static String testClassPath() {
    return System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
  }

  public String name() {
    return name;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns a future that completes with the exit code when the JVM ends. */
  public CompletableFuture<Integer> exited() {
    return process.onExit().thenApply(Process::exitValue);
  }

  /**
   * Waits for the end of the JVM, and returns its exit code.
   *
   * @throws AssertionError if the JVM still runs after {@code timeout}; the message includes the
   *     end of the log
   */
  public int awaitExit(Duration timeout) {
    try {
      if (process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        return process.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new AssertionError("%s has not ended within %s:%n%s".formatted(name, timeout, logTail()));
  }

  /**
   * Sends a signal.
   *
   * @param signal the name of the signal for {@code kill}, for example {@code STOP}
   */
  public void signal(String signal) {
    try {
      int code =
          new ProcessBuilder("kill", "-" + signal, Long.toString(pid()))
              .inheritIO()
              .start()
              .waitFor();
      if (code != 0) {
        throw new AssertionError("kill -%s of %s ended with %d".formatted(signal, name, code));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot signal %s".formatted(name), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while signalling %s".formatted(name), e);
    }
  }

  /** Returns the end of the log, at most {@value #TAIL_BYTES} bytes. */
  public String logTail() {
    try {
      byte[] all = Files.readAllBytes(log);
      int from = Math.max(0, all.length - TAIL_BYTES);
      return "---- "
          + log
          + "\n"
          + new String(all, from, all.length - from, StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "---- " + log + " cannot be read: " + e;
    }
  }

  /** Kills the JVM with SIGKILL, even if it is frozen, and waits for its end. */
  @Override
  public void close() {
    process.destroyForcibly();
    awaitExit(TestPeer.TIMEOUT);
  }
}
