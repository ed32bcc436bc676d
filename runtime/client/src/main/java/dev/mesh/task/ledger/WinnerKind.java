package dev.mesh.task.ledger;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.FailureNote;
import dev.mesh.task.BuiltInKinds;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.failure.RelayedFailure;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The built-in kind {@code mesh.winner}: waits for a task without a slot, and ends as that task
 * does. If another task has superseded that one, it continues as new with the other one.
 *
 * <p>The wait is a <i>watcher</i>: a child of the same kind that has the awaited task as its
 * predecessor. So the wait works across ledgers, and the probes for deadlocks follow it. Each read
 * of a task comes after the last step, so a retry sees what has become of a failed winner.
 */
public final class WinnerKind implements Handler<byte[], byte[]> {
  /** The kind has slots of its own, so that long tasks cannot hold up a parent. */
  private static final Kind<byte[], byte[]> KIND =
      Kind.of(BuiltInKinds.WINNER, byte[].class, byte[].class)
          .retries(Task.MAX_RETRIES)
          .concurrency(16);

  /** Begins a watcher's payload, before the id of its predecessor. */
  private static final String WATCH = "watch ";

  /** The result of a watcher that has none to pass on. A task with this very result is read. */
  private static final String NO_RESULT = "mesh.winner: no result";

  /** The most superseded tasks that one run passes. */
  private static final int MAX_PASSED = 100;

  private final Function<String, CompletionStage<TaskView>> views;
  private final BiFunction<String, Integer, CompletionStage<TaskHistory>> histories;

  private WinnerKind(
      Function<String, CompletionStage<TaskView>> views,
      BiFunction<String, Integer, CompletionStage<TaskHistory>> histories) {
    this.views = views;
    this.histories = histories;
  }

  /**
   * Returns the handler of the kind.
   *
   * @param views reads a task as it is now
   * @param histories reads a task's history from a position on
   */
  public static KindHandler<byte[], byte[]> handler(
      Function<String, CompletionStage<TaskView>> views,
      BiFunction<String, Integer, CompletionStage<TaskHistory>> histories) {
    return new KindHandler<>(KIND, new WinnerKind(views, histories));
  }

  @Override
  public byte[] run(byte[] payload, Steps steps) throws Exception {
    String text = new String(payload, StandardCharsets.UTF_8);
    if (text.startsWith(WATCH)) {
      return watch(text.substring(WATCH.length()), steps);
    }
    String id = idIn(payload);
    byte[] result;
    try {
      result =
          steps
              .start("watch", Task.of(KIND.name()).payload(Bytes.utf8(WATCH + id)).afterAny(id))
              .get();
    } catch (TasksException | PermanentFailure unknownOrUnkept) {
      TaskView task = read(views.apply(id));
      if (!task.status().terminal()) { // another watcher would fail in the same way
        throw failure(unknownOrUnkept.getMessage(), Optional.empty());
      }
      return follow(id, steps);
    }
    return Arrays.equals(result, utf8(NO_RESULT)) ? follow(id, steps) : result;
  }

  private static String idIn(byte[] payload) {
    try {
      String id = JsonValues.read(Bytes.wrap(payload), String.class);
      return Task.checkId(id == null ? "" : id);
    } catch (IllegalArgumentException | TasksException e) {
      throw new PermanentFailure(
          "the payload is not the id of a task (%s); give that id as a JSON text"
              .formatted(e.getMessage()));
    }
  }

  private static byte[] watch(String id, Steps steps) throws Exception {
    try {
      return steps.resultOf(id).get();
    } catch (TasksException notCompleted) {
      return utf8(NO_RESULT);
    }
  }

  /** Passes the superseded tasks, and ends as the next one has, or waits for that one. */
  private byte[] follow(String first, Steps steps) throws Exception {
    TaskView task = read(views.apply(first));
    for (int passed = 0; passed < MAX_PASSED && task.supersededBy().isPresent(); passed++) {
      task = read(views.apply(task.supersededBy().get()));
    }
    if (!task.status().terminal() || task.supersededBy().isPresent()) {
      return steps.continueAsNew(JsonValues.write(task.id()).toArray());
    } else if (task.status() == TaskStatus.COMPLETED) {
      return task.result().orElse(Bytes.EMPTY).toArray();
    }
    String why =
        "task '%s' has ended as %s%s"
            .formatted(task.id(), task.status().text(), task.error().map(": "::concat).orElse(""));
    throw failure(why, task.status() == TaskStatus.FAILED ? causeOf(task) : Optional.empty());
  }

  /** Returns the exception that the last run of a failed task has noted. */
  private Optional<String> causeOf(TaskView task) throws Exception {
    for (Optional<Integer> next = Optional.of(0); next.isPresent(); ) {
      TaskHistory page = read(histories.apply(task.id(), next.get()));
      for (TaskHistory.Entry it : page.entries()) {
        if (EntryKind.FAILURE.matches(it.name())) {
          return FailureNote.read(it.value(), task.token());
        }
      }
      next = page.next();
    }
    return Optional.empty();
  }

  private static PermanentFailure failure(String why, Optional<String> cause) {
    PermanentFailure failure = new PermanentFailure(why);
    failure.initCause(new RelayedFailure(cause));
    return failure;
  }

  private static <T> T read(CompletionStage<T> call)
      throws InterruptedException, ExecutionException {
    try {
      return call.toCompletableFuture().get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TasksException it && !it.isTemporary()) {
        throw failure("the winner cannot be read: " + it.getMessage(), Optional.empty());
      }
      throw e;
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
