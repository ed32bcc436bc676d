package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Fails the runs that take longer than their task allows, at peers and at programs outside the mesh
 * alike. Such a failure counts like any other, and the run is stopped.
 */
final class AttemptTimeouts {
  /**
   * A run with a time-out.
   *
   * @param end when the time is over, by the steady clock
   */
  private record Watched(long token, long startedAt, long end) {}

  private final Desk desk;
  private final LedgerState state;
  private final Results results;
  private final Map<String, Watched> runs = new HashMap<>();

  AttemptTimeouts(Desk desk, LedgerState state, Results results) {
    this.desk = desk;
    this.state = state;
    this.results = results;
  }

  /** Watches the run of a held task, which has started at this wall time. */
  void started(String id, long startedAt) {
    TaskRow task = state.heldTask(id).orElse(null);
    long timeout = task == null ? 0 : Results.attemptsOf(task, List.of()).timeoutMillis();
    if (timeout > 0) {
      long token = task.record().award().map(Award::token).orElseThrow();
      long left = timeout - Math.max(0, desk.wall() - startedAt);
      Watched run = new Watched(token, startedAt, desk.now() + left);
      runs.merge(id, run, (known, next) -> known.token() == token ? known : next);
    }
  }

  void tick(long now) {
    runs.entrySet().removeIf(it -> isOver(it.getKey(), it.getValue(), now));
  }

  private boolean isOver(String id, Watched run, long now) {
    Optional<TaskRow> task = state.heldTask(id).filter(it -> it.record().accepts(run.token()));
    if (task.isPresent() && run.end() <= now) {
      String error =
          "the attempt has not ended within its time-out of %s ms; raise the task's timeout if it needs longer"
              .formatted(Results.attemptsOf(task.get(), List.of()).timeoutMillis());
      WorkerId holder = task.get().record().award().orElseThrow().worker();
      results.write(
          new Result(id, run.token(), run.startedAt(), Outcome.FAILURE, Bytes.utf8(error)),
          verdict -> desk.worker(holder).ifPresent(it -> it.revoke(id, run.token())));
    }
    return task.isEmpty() || run.end() <= now;
  }
}
