package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.heads.LedgerClock;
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
import java.util.function.BiConsumer;

/**
 * Fails the runs that take longer than their task allows, at peers and at programs outside the mesh
 * alike. Such a failure counts like any other, and the run is stopped.
 */
public final class AttemptTimeouts {
  /**
   * A run with a time-out.
   *
   * @param end when the time is over, by the steady clock
   */
  private record Watched(long token, long startedAt, long end) {}

  private final LedgerClock clock;
  private final LedgerState state;
  private final Markets markets;
  private final Map<String, Watched> runs = new HashMap<>();

  AttemptTimeouts(Books books, Markets markets) {
    this.markets = markets;
    this.clock = books.clock();
    this.state = books.state();
  }

  /** Watches the run of a held task, which has started at this wall time. */
  public void started(String id, long startedAt) {
    TaskRow task = state.heldTask(id).orElse(null);
    long timeout = task == null ? 0 : Retries.attemptsOf(task, List.of()).timeoutMillis();
    if (timeout > 0) {
      long token = task.record().award().map(Award::token).orElseThrow();
      long left = timeout - Math.max(0, clock.wall() - startedAt);
      Watched run = new Watched(token, startedAt, clock.steady() + left);
      runs.merge(id, run, (known, next) -> known.token() == token ? known : next);
      markets.holderOf(task.record()).ifPresent(it -> it.mayWorkUntil(run.end()));
    }
  }

  /** Passes on the holder and the failure of each run whose time is over. */
  void tick(long now, BiConsumer<WorkerId, Result> fail) {
    runs.entrySet().removeIf(it -> isOver(it.getKey(), it.getValue(), now, fail));
  }

  private boolean isOver(String id, Watched run, long now, BiConsumer<WorkerId, Result> fail) {
    Optional<TaskRow> task = state.heldTask(id).filter(it -> it.record().accepts(run.token()));
    if (task.isPresent() && run.end() <= now) {
      String error =
          "the attempt has not ended within its time-out of %s ms; raise the task's timeout if it needs longer"
              .formatted(Retries.attemptsOf(task.get(), List.of()).timeoutMillis());
      WorkerId holder = task.get().record().award().orElseThrow().worker();
      fail.accept(
          holder, new Result(id, run.token(), run.startedAt(), Outcome.FAILURE, Bytes.utf8(error)));
    }
    return task.isEmpty() || run.end() <= now;
  }
}
