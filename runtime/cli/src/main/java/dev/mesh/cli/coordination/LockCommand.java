package dev.mesh.cli.coordination;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.OnSignal;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.failures.Failures;
import dev.mesh.persistence.Durations;
import dev.mesh.process.CannotRunException;
import dev.mesh.process.ProcessGroup;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh lock}: runs a command while holding a lock. */
@Command(
    name = "lock",
    customSynopsis = "mesh lock [--shared | --permits=N] [--wait=DURATION] NAME -- CMD ARG...",
    description =
        "Run a command while holding a lock, and return its exit code. The command gets the fencing"
            + " token in MESH_TOKEN, and the session in MESH_SESSION. If the lock is lost, or this"
            + " process is killed, the command is stopped.")
public final class LockCommand implements Callable<Integer> {
  /** The time that a command is given to exit after a signal, before it is killed. */
  private static final Duration STOP_GRACE = Duration.ofSeconds(5);

  /**
   * After the lock is lost or this process is killed, the command must exit within 1/20 of the
   * session's time-out, or it is killed. This time is half of the safety margin in {@code
   * SessionLease}.
   */
  private static final int LOST_FRACTION = 20;

  /**
   * The longest time between two checks of the session's lease. A check also detects that the
   * machine was suspended.
   */
  private static final long CHECK_MILLIS = 100;

  @Spec private CommandSpec spec;
  @Mixin private ClientOptions mesh;

  @Parameters(index = "0", paramLabel = "NAME", description = "The name of the lock.")
  private String name;

  @Parameters(index = "1..*", arity = "1..*", paramLabel = "CMD", description = "The command.")
  private List<String> command;

  @Option(
      names = "--shared",
      description = "Share the lock with other commands that use this option.")
  private boolean shared;

  @Option(
      names = "--permits",
      paramLabel = "N",
      description = "Let N commands hold the lock at a time. All of them must give the same N.")
  private Integer permits;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "Fail if the lock is not acquired within this time. Default: wait until the lock is"
              + " free.")
  private Duration wait;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "How long the lock stays held after this process is killed or disconnected: 2s to 10m."
              + " Default: the peer's mesh.locks.session-timeout (6s).")
  private Duration timeout;

  /** The running command; empty while this process waits for the lock. Guarded by this object. */
  private Optional<ProcessGroup> running = Optional.empty();

  /** Whether this process is shutting down after a signal. */
  private volatile boolean isStopping;

  @Override
  public Integer call() throws InterruptedException {
    if (!spec.commandLine().getParseResult().originalArgs().contains("--")) {
      throw new ParameterException(
          spec.commandLine(), "put -- before the command: mesh lock NAME -- CMD");
    }
    if (shared && permits != null) {
      throw new ParameterException(
          spec.commandLine(), "--shared and --permits exclude each other; give one of them");
    }
    String owner = "mesh lock, process " + ProcessHandle.current().pid();
    try (RemoteSession session =
        RemoteSession.open(mesh.client(), owner, Optional.ofNullable(timeout))) {
      OnSignal onSignal = new OnSignal(() -> onSignal(session));
      try {
        return awaitEnd(start(session, acquire(session)), session);
      } finally {
        onSignal.close();
      }
    }
  }

  private synchronized void onSignal(RemoteSession session) {
    isStopping = true;
    running.ifPresent(group -> group.stop(STOP_GRACE));
    session.close();
  }

  /** Waits for the lock, and returns the fencing token. */
  private String acquire(RemoteSession session) {
    RemoteMesh remote = new RemoteMesh(mesh.client());
    RemoteLock plain =
        shared ? RemoteLock.shared(remote, name) : RemoteLock.exclusive(remote, name);
    RemoteLock lock = permits == null ? plain : RemoteLock.semaphore(remote, name, permits);
    try {
      return Long.toString(
          lock.awaitToken(session, wait == null ? ChronoUnit.MILLENNIA.getDuration() : wait));
    } catch (ClientException e) {
      throw session.isAlive() && !e.code().equals(Optional.of("no-session")) ? e : sessionEnded();
    }
  }

  private static void checkAlive(RemoteSession session) {
    if (!session.isAlive()) {
      throw sessionEnded();
    }
  }

  private static CliException sessionEnded() {
    return new CliException(
        ExitCode.NO_QUORUM, "the session has ended, and the command has not run; try again");
  }

  private synchronized ProcessGroup start(RemoteSession session, String token) {
    checkAlive(session);
    if (isStopping) {
      throw Pause.interrupted();
    }
    ProcessBuilder builder = new ProcessBuilder(command);
    // The fencing token takes the place of an HTTP token in the deprecated variable.
    mesh.oldToken().ifPresent(old -> builder.environment().put("MESH_HTTP_TOKEN", old));
    builder.environment().put("MESH_TOKEN", token);
    builder.environment().put("MESH_SESSION", session.id());
    try {
      running = Optional.of(ProcessGroup.startInForeground(builder, lostGrace(session)));
      return running.get();
    } catch (CannotRunException e) {
      throw CliException.wrongUsage(e.getMessage());
    } catch (IOException e) {
      throw CliException.wrongUsage("cannot run the command: " + Failures.describe(e));
    }
  }

  /** Returns the exit code of the command. Stops the command if the lock is lost. */
  private int awaitEnd(ProcessGroup group, RemoteSession session) throws InterruptedException {
    try {
      while (!group.awaitExit(Math.min(session.remainingMillis(), CHECK_MILLIS))) {
        if (!session.isAlive()) {
          throw new CliException(
              ExitCode.NO_QUORUM, "the lock was lost, and the command was stopped");
        }
      }
      finish(group, session);
      return group.exitCode();
    } finally {
      group.stop(lostGrace(session));
    }
  }

  /** Ends the background processes while the lock is held, unless the command has succeeded. */
  private void finish(ProcessGroup group, RemoteSession session) {
    if (isStopping) {
      group.stop(Durations.min(STOP_GRACE, Duration.ofMillis(session.remainingMillis())));
    } else if (group.exitCode() == 0 && session.isAlive()) {
      group.release();
    } else {
      group.finish(Durations.min(STOP_GRACE, Duration.ofMillis(session.remainingMillis() / 2)));
    }
  }

  private static Duration lostGrace(RemoteSession session) {
    return session.timeout().dividedBy(LOST_FRACTION);
  }
}
