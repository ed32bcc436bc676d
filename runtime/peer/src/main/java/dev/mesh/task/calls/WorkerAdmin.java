package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.task.Task;
import dev.mesh.task.actor.LedgerClient;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Reads what the ledgers' leaders know of the workers, and drains programs. Needs level 4. */
public final class WorkerAdmin {
  private static final String FEATURE = "views of workers";

  private final LedgerClient ledgers;

  WorkerAdmin(LedgerClient ledgers) {
    this.ledgers = ledgers;
  }

  /** Returns whether the mesh has the feature level for these calls. */
  public boolean isAvailable() {
    return Behaviour.WORKER_VIEWS.isAt(ledgers.level());
  }

  public CompletionStage<Answer.Workers> list() {
    return ledgers
        .needing(Behaviour.WORKER_VIEWS, FEATURE, () -> ledgers.callAll(WorkerCall.GetWorkers::new))
        .thenApply(
            all -> Answer.Workers.merge(all.stream().map(Answer.Workers.class::cast).toList()));
  }

  public CompletionStage<Answer.Bids> bids(String id) {
    int ledger = ledgers.ledgerOf(Task.checkId(id));
    return ledgers
        .needing(
            Behaviour.WORKER_VIEWS,
            FEATURE,
            () -> ledgers.call(ledger, number -> new WorkerCall.GetBids(number, id), Duration.ZERO))
        .thenApply(Answer.Bids.class::cast);
  }

  /** Drains {@code NAME} or {@code NAME@INSTANCE} in all ledgers, or ends that. Safe to repeat. */
  public CompletionStage<Void> setDrained(String worker, boolean isDrained) {
    return ledgers
        .needing(
            Behaviour.WORKER_VIEWS,
            "drains of workers",
            () -> ledgers.callAll(number -> new WorkerCall.SetDrained(number, worker, isDrained)))
        .thenRun(() -> {});
  }
}
