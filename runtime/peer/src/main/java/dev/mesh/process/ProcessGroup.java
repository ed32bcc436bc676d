package dev.mesh.process;

import dev.mesh.persistence.Durations;
import dev.mesh.process.Watchdog.Target;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A running command with all the processes that it starts. They end at {@link #stop}, at {@link
 * #finish}, or with this JVM (see {@link Watchdog}), unless they are released. Thread-safe.
 *
 * <p>A command normally leads a session and process group of its own. A command that needs the
 * terminal must stay in the group of this JVM, which is never signalled. The processes of such a
 * command are its descendants, and on Linux those of the session with its {@value #MARK}.
 *
 * <p>A process that has started a session of its own, and whose parent has exited, is a daemon and
 * is left alone.
 */
public final class ProcessGroup {
  /** The variable that marks the processes of a command in the foreground. */
  private static final String MARK = "MESH_COMMAND_ID";

  /** The time in which background processes may end, or become daemons, after their command. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  /** The longest wait for killed processes. A zombie that nobody reaps never goes away. */
  private static final Duration KILL_TIMEOUT = Duration.ofMillis(250);

  private static final Watchdog WATCHDOG = Watchdog.INSTANCE;

  private final Process process;
  private final Target target;
  private final AtomicBoolean hasGotTerm = new AtomicBoolean();

  private ProcessGroup(Process process, Duration grace, String mark) throws IOException {
    this.process = process;
    this.target = new Target(OptionalLong.of(process.pid()), grace, mark);
    try {
      WATCHDOG.watch(target);
    } catch (IOException e) {
      process.destroyForcibly();
      throw e;
    }
  }

  /**
   * Starts a command with an empty standard input, and with pipes for its output.
   *
   * @param grace the time between TERM and KILL if this JVM ends before the command
   * @throws CannotRunException if the program or the folder is missing
   */
  public static ProcessGroup start(Command command, Duration grace) throws IOException {
    StartScript script = new StartScript(command);
    ProcessGroup group = new ProcessGroup(script.shell().start(), grace, "");
    try {
      script.run(group.process);
      return group;
    } catch (IOException e) {
      group.stop(Duration.ZERO);
      group.process.destroyForcibly(); // closes the pipes
      throw e;
    }
  }

  /**
   * Starts a command with the standard streams of this JVM, and with its terminal if there is one.
   *
   * @param builder has the command and its environment; this method changes it
   * @param grace the time between TERM and KILL if this JVM ends before the command
   * @throws CannotRunException if the program is missing
   */
  public static ProcessGroup startInForeground(ProcessBuilder builder, Duration grace)
      throws IOException {
    return startMarked(builder.inheritIO(), grace, Programs.canStartSession() && !hasTerminal());
  }

  static ProcessGroup startMarked(ProcessBuilder builder, Duration grace, boolean hasOwnGroup)
      throws IOException {
    List<String> words = ForegroundWords.of(builder.command());
    String mark = UUID.randomUUID().toString();
    builder.command(hasOwnGroup ? Programs.inNewSession(words) : words);
    builder.environment().put(MARK, mark);
    // The mark finds the command if this JVM dies before the watchdog has the command's id.
    Target starting = new Target(OptionalLong.empty(), grace, mark);
    WATCHDOG.watch(starting);
    try {
      return new ProcessGroup(builder.start(), grace, hasOwnGroup ? "" : mark);
    } finally {
      WATCHDOG.forget(starting);
    }
  }

  private static boolean hasTerminal() {
    try {
      new FileInputStream("/dev/tty").close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  public InputStream stdout() {
    return process.getInputStream();
  }

  public InputStream stderr() {
    return process.getErrorStream();
  }

  /** Waits for the command's first process. Returns false after the time-out. */
  public boolean awaitExit(long millis) throws InterruptedException {
    if (process.waitFor(millis, TimeUnit.MILLISECONDS)) {
      return true;
    }
    WATCHDOG.revive();
    return false;
  }

  /** Returns the exit code of the first process, or 128 plus the signal that has ended it. */
  public int exitCode() {
    return process.exitValue();
  }

  /** Lets the processes that an exited command has left run on. No later call ends them. */
  public void release() {
    WATCHDOG.forget(target);
  }

  /**
   * Ends what a command has left in the background. These processes get a second to end by
   * themselves, or {@code grace} if that is shorter, and are then stopped as by {@link #stop}.
   */
  public void finish(Duration grace) {
    if (Waits.until(Durations.min(LINGER, grace), this::isEmpty)) {
      release();
    } else {
      stop(grace);
    }
  }

  /**
   * Sends TERM to all processes, and KILL to those that are left after {@code grace}. Returns when
   * they have ended, also if the thread is interrupted. Does nothing the second time.
   */
  public void stop(Duration grace) {
    // A descendant may have a group of its own, as the program "timeout" has.
    List<ProcessHandle> family =
        process.isAlive() ? withDescendants(List.of(process.toHandle())) : List.of();
    if (hasGotTerm.compareAndSet(false, true) && !WATCHDOG.signal("TERM", target)) {
      family.forEach(ProcessHandle::destroy);
    }
    if (!Waits.until(grace, () -> haveEnded(family))) {
      List<ProcessHandle> left = withDescendants(family);
      WATCHDOG.signal("KILL", target);
      left.forEach(ProcessHandle::destroyForcibly);
      // Marked processes get the signal one by one, so one of them may have forked meanwhile.
      Waits.until(KILL_TIMEOUT, () -> !WATCHDOG.signal("KILL", target) && haveEnded(left));
    }
    WATCHDOG.forget(target);
  }

  private static List<ProcessHandle> withDescendants(List<ProcessHandle> processes) {
    Set<ProcessHandle> all = new LinkedHashSet<>();
    for (ProcessHandle each : processes) {
      if (each.isAlive() && all.add(each)) {
        each.descendants().forEach(all::add);
      }
    }
    return List.copyOf(all);
  }

  private boolean haveEnded(List<ProcessHandle> family) {
    return family.stream().noneMatch(ProcessHandle::isAlive) && isEmpty();
  }

  private boolean isEmpty() {
    return !process.isAlive() && !WATCHDOG.signal("0", target);
  }
}
