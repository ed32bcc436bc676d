package dev.mesh.task.service;

import com.typesafe.config.Config;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.security.PeerKeys;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.ledger.StepCommands;
import dev.mesh.task.ledger.TaskContents;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * The settings of {@code mesh.tasks}, which {@code reference.conf} explains.
 *
 * @param maxPayload the maximum size of a payload or a result, in bytes
 * @param slots the number of tasks that this peer runs at once
 * @param spareThreads the number of threads that may hang, or wait without a slot
 * @param isCancelSticky whether all handlers of the application have a sticky cancel
 * @param readableFolders the folders whose files the built-in kinds may read; empty for all files
 */
public record TaskSettings(
    int maxPayload,
    DeskSettings ledger,
    int slots,
    int spareThreads,
    HandlerThreads threads,
    boolean isCancelSticky,
    ExecSettings exec,
    Optional<List<Path>> readableFolders,
    NotifySettings notifications,
    Optional<Path> executionLog) {
  private static final int MIB = 1 << 20;

  /** A held task may be in the heap several times: in the ledger, a message, and the worker. */
  private static final int HEAP_PER_HELD_BYTE = 6;

  /** A peer with tasks counts as lost when it has been absent for this long. */
  private static final long LOST_AFTER_MILLIS = 2_000;

  /**
   * Reads the section {@code mesh.tasks}.
   *
   * @throws com.typesafe.config.ConfigException naming the key, if a value is out of bounds
   */
  public static TaskSettings of(Config root) {
    CheckedConfig tasks = CheckedConfig.section(root, "mesh.tasks");
    int slots = tasks.integer("slots", 0, 10_000);
    String log = tasks.config().getString("execution-log");
    return new TaskSettings(
        (int) tasks.bytes("max-payload", 1, LargeValue.MAX_BYTES),
        new DeskSettings(
            maxOpenBytes(tasks),
            Runtime.getRuntime().maxMemory() / HEAP_PER_HELD_BYTE,
            retention(tasks, "retention"),
            failedRetention(tasks),
            tasks.bytes("max-ended-bytes", MIB, Long.MAX_VALUE),
            backoff(tasks, "retry-backoff-min"),
            backoff(tasks, "retry-backoff-max"),
            LOST_AFTER_MILLIS,
            tasks.config().getBoolean("learn-from-failures")),
        slots == 0 ? Runtime.getRuntime().availableProcessors() : slots,
        tasks.integer("spare-threads", 0, 10_000),
        threads(tasks),
        tasks.config().getBoolean("sticky-cancel"),
        ExecSettings.of(tasks.sub("exec")),
        root.getString(PeerKeys.SETTING).isEmpty()
            ? Optional.empty()
            : Optional.of(
                tasks.config().getStringList("readable-folders").stream().map(Path::of).toList()),
        NotifySettings.of(tasks.sub("notify")),
        log.isEmpty() ? Optional.empty() : Optional.of(tasks.parsed("execution-log", Path::of)));
  }

  /** Returns why these settings, or the feature level of the mesh, do not allow a task. */
  public Optional<TasksException> refusal(Task task, int level) {
    Optional<TasksException> tooLarge =
        sizeRefusal("the payload of task", task.id(), task.payload(), level);
    if (tooLarge.isPresent()) {
      return tooLarge;
    } else if (!Behaviour.START_AGAIN.isAt(level) && task.metadata().startAgain().isPresent()) {
      return Optional.of(
          new InvalidTaskException(
              "task '%s' has 'again', which needs feature level %d, and the mesh is at level %d; finish the upgrade first, so that all peers have 0.7"
                  .formatted(task.id(), Behaviour.START_AGAIN.level(), level)));
    } else if (!Behaviour.HEADERS.isAt(level) && !task.metadata().headers().isEmpty()) {
      return Optional.of(
          new InvalidTaskException(
              "task '%s' has headers, which peers of 0.4 cannot store; finish the upgrade first, so that all peers have 0.5"
                  .formatted(task.id())));
    } else if (!Behaviour.TASK_METADATA.isAt(level)
        && !TaskContents.store(task.metadata()).isEmpty()) {
      return Optional.of(
          new InvalidTaskException(
              "task '%s' has %s, which peers of 0.3 cannot store; finish the upgrade first"
                  .formatted(task.id(), TaskContents.store(task.metadata()).asUtf8())));
    } else if (!Behaviour.LARGE_VALUES.isAt(level)
        && task.peer().agreement().isPresent()
        && LargeValue.isNeededFor(task.payload())) {
      return Optional.of(
          new InvalidTaskException(
              "the payload of task '%s' refers to a large value, which peers of 0.3 do not know; finish the upgrade first"
                  .formatted(task.id())));
    } else if (!Behaviour.KEYS.isAt(level)
        && Stream.concat(Stream.of(task.id()), task.relations().after().stream())
            .anyMatch(it -> Serial.keyOf(it).isPresent())) {
      return Optional.of(
          new InvalidTaskException(
              "task '%s' has or names an id with '~', which peers of 0.3 do not know; finish the upgrade first"
                  .formatted(task.id())));
    }
    return task.relations().notifyUrl().flatMap(notifications::refusal);
  }

  /**
   * Returns why a value, or the one behind a reference, is too large. The message begins with
   * {@code what} and {@code name}.
   */
  public Optional<TasksException> sizeRefusal(String what, String name, Bytes value, int level) {
    boolean hasPieces = Behaviour.LARGE_VALUES.isAt(level);
    int bytes = Math.max(value.length(), hasPieces ? LargeValue.lengthBehind(value) : 0);
    if (bytes <= (hasPieces ? maxPayload : maxInline())) {
      return Optional.empty();
    }
    String bound =
        bytes > maxPayload
            ? "mesh.tasks.max-payload = %d; store it elsewhere and pass its name"
                .formatted(maxPayload)
            : "the %d that peers of 0.3 can store; finish the upgrade first, so that all peers have 0.4"
                .formatted(maxInline());
    return Optional.of(
        new TasksException(
            TasksException.Code.TOO_LARGE,
            "%s '%s' has %d bytes, more than %s".formatted(what, name, bytes, bound)));
  }

  /** Returns the largest payload or result that is not stored in pieces. */
  public int maxInline() {
    return Math.min(maxPayload, LargeValue.PIECE_BYTES);
  }

  private static HandlerThreads threads(CheckedConfig tasks) {
    return tasks.config().getBoolean("virtual-threads")
        ? HandlerThreads.VIRTUAL
        : HandlerThreads.PLATFORM;
  }

  private static long maxOpenBytes(CheckedConfig tasks) {
    return "auto".equals(tasks.config().getAnyRef("max-open-bytes"))
        ? DeskSettings.BY_DISK
        : tasks.bytes("max-open-bytes", MIB, Long.MAX_VALUE);
  }

  private static long retention(CheckedConfig tasks, String key) {
    return tasks.duration(key, Duration.ZERO, Duration.ofDays(36_500)).toMillis();
  }

  /** A failed task is kept at least as long as any other. */
  private static long failedRetention(CheckedConfig tasks) {
    return Math.max(retention(tasks, "retention"), retention(tasks, "failed-retention"));
  }

  private static long backoff(CheckedConfig tasks, String key) {
    return tasks.duration(key, Duration.ofMillis(1), Duration.ofHours(1)).toMillis();
  }

  /** Returns a converter of reports that refuses the children which these settings forbid. */
  public StepCommands stepCommands(IntSupplier level) {
    return new StepCommands(task -> refusal(task, level.getAsInt()), level);
  }
}
