package dev.mesh.task.service;

import dev.mesh.protocols.tasks.data.Compat;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.task.values.StoredValues;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The calls to the ledgers that running handlers need. */
public interface RunCalls extends Tasks, StoredValues {
  @Override
  StepClaims claims();

  /** Returns a task, perhaps without its steps. */
  CompletionStage<TaskView> glance(String id);

  /** Sets the retention of a kind in all ledgers. */
  CompletionStage<Void> storeRetention(KindRetention retention);

  /** Tells all ledgers that a kind is exact. */
  CompletionStage<Void> declareExact(String kind);

  /** Chooses the rules of a kind in all ledgers. */
  CompletionStage<Void> storeCompat(String kind, Compat compat);

  /** Returns the kinds for which any ledger keeps the rules of 0.4, in alphabetical order. */
  CompletionStage<List<String>> compatKinds();
}
