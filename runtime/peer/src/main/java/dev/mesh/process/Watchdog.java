package dev.mesh.process;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * A shell process that signals commands for this JVM, and stops them when the JVM has ended. The
 * shell notices every end, also {@code kill -9}, as the end of its standard input. It has a session
 * of its own, so that a signal to the JVM's process group misses it. A shell that has died is
 * replaced at the next call. {@code watchdog.sh} has the protocol. Thread-safe.
 */
final class Watchdog {
  static final Watchdog INSTANCE = new Watchdog();

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);
  private static final int NO_ANSWER = -1;

  /**
   * The processes of one command.
   *
   * @param pid the command's first process; empty while the command starts
   * @param grace the time between TERM and KILL after the JVM has ended
   * @param mark a text in the environment of the processes; empty if they have a process group
   */
  record Target(OptionalLong pid, Duration grace, String mark) {
    Target {
      if (pid.isPresent()
          ? pid.getAsLong() <= 1 || pid.getAsLong() == ProcessHandle.current().pid()
          : mark.isEmpty()) {
        throw new IllegalArgumentException("%s is not the process of a command".formatted(pid));
      }
    }

    String text() {
      String seconds = BigDecimal.valueOf(grace.toMillis(), 3).toPlainString();
      return (pid.isPresent() ? pid.getAsLong() + ":" : ":") + seconds + ":" + mark;
    }
  }

  private record Shell(Process process, BlockingQueue<Integer> answers) {}

  private final Set<Target> watched = new HashSet<>();

  /** Null before the first call, and after a failure. */
  private Shell shell;

  /** Starts the shell, unless it runs. */
  private void start() throws IOException {
    if (shell != null && shell.process().isAlive()) {
      return;
    }
    shell = launch();
    try (InputStream script = Watchdog.class.getResourceAsStream("watchdog.sh")) {
      send(new String(script.readAllBytes(), US_ASCII));
    }
    awaitAnswer();
    for (Target target : watched) {
      send("watch " + target.text() + "\n");
    }
  }

  private static Shell launch() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(Programs.inNewSession(List.of(Programs.SHELL, "-s", "watchdog")))
            .directory(new File("/"))
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().clear();
    builder.environment().put("PATH", Programs.TOOL_PATH);
    Shell shell = new Shell(builder.start(), new LinkedBlockingQueue<>());
    Thread reader = new Thread(() -> readAnswers(shell), "mesh-watchdog");
    reader.setDaemon(true);
    reader.start();
    return shell;
  }

  private static void readAnswers(Shell shell) {
    try (InputStream answers = shell.process().getInputStream()) {
      for (int next = answers.read(); next >= 0; next = answers.read()) {
        if (next != '\n') {
          shell.answers().add(next);
        }
      }
    } catch (IOException e) {
      // The shell has ended.
    }
    shell.answers().add(NO_ANSWER);
  }

  /** Makes sure that the target ends with this JVM, until {@link #forget}. */
  synchronized void watch(Target target) throws IOException {
    request("watch " + target.text(), false);
    watched.add(target);
  }

  synchronized void forget(Target target) {
    if (watched.remove(target)) {
      requestOrLog("forget " + target.text(), false);
    }
  }

  /** Replaces a shell that has died. */
  synchronized void revive() {
    if (shell == null || !shell.process().isAlive()) {
      requestOrLog("forget nothing", false);
    }
  }

  /**
   * Sends a signal to a watched target, and returns whether a process got the signal. The id of a
   * forgotten target may belong to others by now, so such a target gets no signal.
   *
   * @param signal {@code TERM}, {@code KILL}, or {@code 0} to test for processes
   */
  synchronized boolean signal(String signal, Target target) {
    return watched.contains(target) && requestOrLog(signal + " " + target.text(), true);
  }

  private boolean requestOrLog(String line, boolean hasAnswer) {
    try {
      return request(line, hasAnswer);
    } catch (IOException e) {
      LoggerFactory.getLogger(Watchdog.class)
          .warn("The watchdog of commands has failed at '{}': {}", line, e.getMessage());
      return false;
    }
  }

  /** Tries once more with a new shell, because the death of the old one may be unnoticed. */
  boolean request(String line, boolean hasAnswer) throws IOException {
    try {
      return requestOnce(line, hasAnswer);
    } catch (IOException e) {
      return requestOnce(line, hasAnswer);
    }
  }

  private synchronized boolean requestOnce(String line, boolean hasAnswer) throws IOException {
    start();
    send(line + "\n");
    return hasAnswer && awaitAnswer();
  }

  private void send(String text) throws IOException {
    try {
      shell.process().getOutputStream().write(text.getBytes(US_ASCII));
      shell.process().getOutputStream().flush();
    } catch (IOException e) {
      throw discardShell();
    }
  }

  private boolean awaitAnswer() throws IOException {
    BlockingQueue<Integer> answers = shell.answers();
    Integer polled =
        Waits.uninterruptibly(ANSWER_TIMEOUT, nanos -> answers.poll(nanos, TimeUnit.NANOSECONDS));
    int answer = Objects.requireNonNullElse(polled, NO_ANSWER);
    if (answer == NO_ANSWER) {
      throw discardShell();
    }
    return answer == 'y';
  }

  /** Kills the shell while its input is open, so that it does not stop the watched commands. */
  private IOException discardShell() {
    shell.process().toHandle().destroyForcibly();
    shell = null;
    return new IOException("the shell that watches commands does not answer");
  }

  /** Returns the shell's process. */
  synchronized ProcessHandle process() throws IOException {
    start();
    return shell.process().toHandle();
  }
}
