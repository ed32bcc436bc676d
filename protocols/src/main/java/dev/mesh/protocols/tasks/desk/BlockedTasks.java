package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.LedgerState;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The tasks that wait for other tasks to end. A task can wait for its {@link Predecessors}, or for
 * a task that its handler has started. A task may start when all of its predecessors have
 * completed. If a predecessor ends without completing, the task fails, unless the submitter has
 * asked to run it anyway.
 *
 * <p>The {@link LedgerState} accepts a task only after its predecessors. A predecessor that the
 * ledger no longer knows therefore ended long ago, and counts as completed: if it had failed, the
 * tasks that wait for it would have failed at that time.
 */
final class BlockedTasks {
  /** The maximum number of predecessors that {@link #why} names. */
  private static final int MAX_NAMED = 3;

  private final Desk desk;
  private final LedgerState state;

  /** For each open predecessor, the ids of the tasks that wait for it. */
  private final Map<String, Set<String>> waiting = new HashMap<>();

  BlockedTasks(Desk desk, LedgerState state) {
    this.desk = desk;
    this.state = state;
  }

  /**
   * Returns whether a task may start. If not, the task is kept here until a predecessor ends, or
   * fails now because a predecessor has failed.
   */
  boolean mayStart(TaskRecord task, Predecessors after) {
    if (after.isEmpty() || task.award().isPresent()) {
      return true; // its predecessors had ended before its first award
    }
    Optional<String> failed = after.anyEnd() ? Optional.empty() : failed(after);
    if (failed.isPresent()) {
      fail(task, failed.get());
      return false;
    }
    List<String> open = open(after);
    open.forEach(id -> add(task.id(), id));
    return open.isEmpty();
  }

  /** Blocks {@code task} until {@code other} has ended. */
  void add(String task, String other) {
    waiting.computeIfAbsent(other, any -> new HashSet<>()).add(task);
  }

  private List<String> open(Predecessors after) {
    return after.tasks().stream().filter(id -> state.openTask(id).isPresent()).toList();
  }

  private Optional<String> failed(Predecessors after) {
    return after.tasks().stream()
        .filter(id -> state.openTask(id).isEmpty() && !state.ended().mayHaveCompleted(id))
        .findFirst();
  }

  private void fail(TaskRecord task, String cause) {
    String error =
        "it did not run because task '%s', which it waits for, did not complete; retry that task first"
            .formatted(cause);
    desk.end(task, 0, new End(Status.FAILED, Bytes.utf8(error), 0, desk.now()), verdict -> {});
  }

  /** Returns the ids of the tasks that were waiting for {@code task}, which has now ended. */
  Set<String> ended(TaskRecord task) {
    if (task.content().hasPredecessors()) {
      task.content().readSpec().after().tasks().forEach(id -> remove(id, task.id()));
    }
    task.steps().awaits().flatMap(Wait::task).ifPresent(id -> remove(id, task.id()));
    Set<String> released = waiting.remove(task.id());
    return released == null ? Set.of() : released;
  }

  private void remove(String predecessor, String id) {
    waiting.computeIfPresent(
        predecessor, (any, all) -> all.remove(id) && all.isEmpty() ? null : all);
  }

  /**
   * Returns the reason why a task waits here, as a text for users; empty if the task is not
   * blocked.
   */
  Optional<String> why(TaskRecord task, Predecessors after) {
    List<String> open = task.award().isPresent() ? List.of() : open(after);
    if (open.isEmpty()) {
      return Optional.empty();
    }
    String names =
        open.stream().limit(MAX_NAMED).map(id -> "'" + id + "'").collect(Collectors.joining(", "));
    String more = open.size() > MAX_NAMED ? " and " + (open.size() - MAX_NAMED) + " more" : "";
    return Optional.of(
        "it waits for %s %s%s to %s"
            .formatted(
                open.size() == 1 ? "task" : "tasks",
                names,
                more,
                after.anyEnd() ? "end" : "complete"));
  }
}
