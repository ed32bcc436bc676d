package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.ledger.Limit;
import dev.mesh.protocols.tasks.ledger.Stamp;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says in words what a task waits for, other than a worker. */
final class Obstacles {
  /** The maximum number of predecessors that are named. */
  private static final int MAX_NAMED = 3;

  private Obstacles() {}

  /** Returns empty if the task could start, provided that its kind is not paused. */
  static Optional<String> of(TaskRow task, LedgerState state, Stamp now) {
    long retryAt = task.record().tries().notBefore();
    long earliest =
        Math.max(task.spec().notBefore(), retryAt > now.steady() ? retryAt + now.offset() : 0);
    if (!task.waits().tasks().isEmpty()) {
      return Optional.of(otherTasks(task));
    } else if (task.sleepsUntil() > now.steady()) {
      return Optional.of(sleep(task.record().steps(), now));
    } else if (earliest > now.wall()) {
      return Optional.of("it starts at " + Instant.ofEpochMilli(earliest) + " or later");
    }
    return task.spec()
        .limit()
        .filter(any -> !state.hasPermitFor(task, now.steady()))
        .map(Obstacles::limit);
  }

  private static String otherTasks(TaskRow task) {
    List<String> open = task.waits().tasks();
    if (task.record().award().isPresent()) {
      return "its handler waits for task '%s' to end".formatted(open.get(0));
    }
    String names =
        open.stream().limit(MAX_NAMED).map(id -> "'" + id + "'").collect(Collectors.joining(", "));
    String more = open.size() > MAX_NAMED ? " and " + (open.size() - MAX_NAMED) + " more" : "";
    return "it waits for %s %s%s to %s"
        .formatted(
            open.size() == 1 ? "task" : "tasks",
            names,
            more,
            task.spec().after().anyEnd() ? "end" : "complete");
  }

  private static String sleep(Steps steps, Stamp now) {
    long until = steps.until() == Long.MAX_VALUE ? steps.until() : steps.until() + now.offset();
    return steps
        .awaits()
        .flatMap(Wait::signal)
        .map("its handler waits for the signal '%s'"::formatted)
        .orElseGet(() -> "its handler sleeps until " + Instant.ofEpochMilli(until));
  }

  private static String limit(Limit limit) {
    String what = limit.isRate() ? "starts in " + limit.perMillis() + " ms" : "at the same time";
    return "limit '%s' is reached: at most %d %s".formatted(limit.key(), limit.max(), what);
  }
}
