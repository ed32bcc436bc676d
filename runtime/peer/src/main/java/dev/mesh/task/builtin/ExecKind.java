package dev.mesh.task.builtin;

import dev.mesh.memory.Memory;
import dev.mesh.persistence.Durations;
import dev.mesh.process.CannotRunException;
import dev.mesh.process.Command;
import dev.mesh.process.ProcessGroup;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.service.ExecSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs a command such as {@code {"command": ["ls", "-l"]}}, with an empty standard input. No shell
 * interprets its words. {@link ExecPayload} reads the payload, {@link ExecSettings} has the peer's
 * limits, and {@link ExecOutput} makes the result.
 *
 * <p>The command runs in the payload's {@code cwd}, or without one in the peer's working folder. If
 * the peer cannot enter {@code cwd}, the command runs in a temporary, empty folder, so that a
 * relative name hits no other file.
 *
 * <p>Only a command that has succeeded may leave processes behind, see {@link ProcessGroup}.
 */
final class ExecKind implements TaskHandler {
  private static final long PROGRESS_MILLIS = 250;

  /** The time between TERM and KILL. After two seconds, a cancelled handler counts as hung. */
  private static final Duration GRACE = Duration.ofMillis(1_500);

  /** The exit codes after HUP, INT and TERM, which are the signals that stop a peer. */
  private static final Set<Integer> STOP_CODES = Set.of(129, 130, 143);

  /** How often, and at which interval, a signalled command's task asks whether the peer stops. */
  private static final int STOP_CHECKS = 30;

  private static final long STOP_CHECK_MILLIS = 100;

  private final ExecSettings settings;
  private final int maxResult;
  private final Function<String, Memory> memory;
  private final Consumer<AwardId> giveBackIfStopping;

  /** See {@link Builtins#register}. */
  ExecKind(
      ExecSettings settings,
      int maxResult,
      Function<String, Memory> memory,
      Consumer<AwardId> giveBackIfStopping) {
    this.settings = settings;
    this.maxResult = maxResult;
    this.memory = memory;
    this.giveBackIfStopping = giveBackIfStopping;
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext context) throws Exception {
    ExecPayload payload = ExecPayload.parse(context.payload());
    if (payload.file().isEmpty()) {
      return CompletableFuture.completedFuture(run(context, payload));
    }
    try (SentFile file = SentFile.fetch(payload.file().get(), memory)) {
      return CompletableFuture.completedFuture(run(context, payload.withPath(file.path())));
    }
  }

  private byte[] run(TaskContext context, ExecPayload payload)
      throws IOException, InterruptedException {
    Command command = allowedCommand(payload);
    try {
      return run(context, payload, command, false);
    } catch (CannotRunException e) {
      if (!e.isFolderMissing()) {
        throw new PermanentFailure(e.getMessage());
      }
    }
    try (TemporaryFolder empty = TemporaryFolder.create("mesh-cwd-")) {
      return run(context, payload, command.in(TemporaryFolder.bytesOf(empty.path())), true);
    } catch (CannotRunException e) {
      throw new PermanentFailure(
          "%s; this peer lacks the folder '%s'"
              .formatted(e.getMessage(), payload.cwd().orElseThrow().asUtf8()));
    }
  }

  private Command allowedCommand(ExecPayload payload) {
    boolean isText = Bytes.utf8(payload.program()).equals(payload.words().get(0));
    if (!settings.isAnyAllowed() && !(isText && settings.isAllowed(payload.program()))) {
      throw new PermanentFailure(
          "this peer may run only %s; add '%s' to --allow-exec or mesh.tasks.exec.allow"
              .formatted(String.join(", ", settings.allowed()), payload.program()));
    }
    for (String name : payload.env().keySet()) {
      if (!settings.isSettable(name)) {
        throw new PermanentFailure(
            "this peer lets no task set %s; leave it out of 'env', or see mesh.tasks.exec.settable"
                .formatted(name));
      }
    }
    return new Command(
        payload.words(),
        payload.cwd(),
        settings.environment(),
        payload.env(),
        !settings.isAnyAllowed());
  }

  private byte[] run(TaskContext context, ExecPayload payload, Command command, boolean lacksFolder)
      throws IOException, InterruptedException {
    Duration timeout =
        Durations.min(payload.timeout().orElse(settings.timeout()), settings.timeout());
    try (ExecOutput output =
        new ExecOutput(context, payload.wantsWholeOutput(), payload.warning(), maxResult, memory)) {
      ProcessGroup group = start(context, command);
      boolean hasExited;
      try {
        output.read(group.stdout(), group.stderr());
        hasExited = awaitExit(group, timeout, output);
        if (hasExited && group.exitCode() == 0) {
          output.awaitEnd(); // a cancel meanwhile still ends the background processes
          group.release();
        } else if (hasExited) {
          group.finish(GRACE);
        }
      } finally {
        group.stop(GRACE);
      }
      if (!hasExited) {
        throw timeoutFailure(payload, output, lacksFolder);
      } else if (STOP_CODES.contains(group.exitCode())) {
        yieldIfPeerStops(context);
      }
      return output.result(payload.text(), group.exitCode(), lacksFolder);
    }
  }

  private ProcessGroup start(TaskContext context, Command command)
      throws IOException, InterruptedException {
    try {
      return ProcessGroup.start(command, GRACE);
    } catch (IOException e) {
      if (!(e instanceof CannotRunException)) {
        yieldIfPeerStops(context); // a signal may have hit the process as it started
      }
      throw e;
    }
  }

  /**
   * Waits for the command, and reports its progress meanwhile. Returns false after the time-out.
   */
  private static boolean awaitExit(ProcessGroup group, Duration timeout, ExecOutput output)
      throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    for (long left = timeout.toNanos(); left > 0; left = endNanos - System.nanoTime()) {
      if (group.awaitExit(Math.min(TimeUnit.NANOSECONDS.toMillis(left) + 1, PROGRESS_MILLIS))) {
        return true;
      }
      output.reportProgress();
    }
    return false;
  }

  /** A task's own time-out counts as an ordinary failure. The peer's limit is final. */
  private RuntimeException timeoutFailure(
      ExecPayload payload, ExecOutput output, boolean lacksFolder) throws InterruptedException {
    if (payload.timeout().filter(it -> it.compareTo(settings.timeout()) <= 0).isPresent()) {
      return new IllegalStateException(
          output.timeoutError(
              payload.text(), payload.timeout().get(), ", the time-out of its task", lacksFolder));
    }
    String remedy = "; divide the work, or raise mesh.tasks.exec.timeout";
    return new PermanentFailure(
        output.timeoutError(payload.program(), settings.timeout(), remedy, lacksFolder));
  }

  /**
   * Lets the task run elsewhere, without the loss of a retry, if the signal that has ended its
   * command also stops this peer. The peer may notice that signal later than the command does.
   *
   * @throws InterruptedException if the task was given back
   */
  private void yieldIfPeerStops(TaskContext context) throws InterruptedException {
    for (int i = 0; i < STOP_CHECKS; i++) {
      giveBackIfStopping.accept(new AwardId(context.id(), context.token()));
      Thread.sleep(STOP_CHECK_MILLIS);
    }
  }
}
