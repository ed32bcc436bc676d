package dev.mesh.task.replay.host;

import dev.mesh.protocols.tasks.messages.WorkerCall.Claim;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The claims of a peer, with the calls that a program needs for durable steps. */
public interface StepClaims extends TaskClaims {
  /**
   * A claimed task with the beginning of its history.
   *
   * @param level the feature level of the mesh
   */
  record Run(Claimed task, HistoryPage history, int level, List<Batched> batch, Attempt attempt) {}

  /**
   * A queued task that a worker may run behind the head of its key, see {@code KeyBatch}.
   *
   * @param task has the token of the head
   * @param ticket names the task in the head's report
   */
  @Wire.Sparse
  record Batched(@Wire.Flat Claimed task, String ticket, Optional<String> seed) {}

  /**
   * Asks for waiting tasks, like {@link #claim(Claim, CompletionStage)}.
   *
   * @param load what the program says about itself; it counts from feature level 4 on
   * @param abandoned empty if it cannot be known whether the program has gone
   */
  CompletionStage<List<Run>> claimRuns(
      Claim claim, Load load, Optional<CompletionStage<?>> abandoned);

  /** Asks like {@link #claimRuns}, for a program that keeps the claim's session alive by itself. */
  CompletionStage<List<Run>> claimRunsUnderKeptSession(
      Claim claim, Load load, Optional<CompletionStage<?>> abandoned);

  /**
   * Records the end of a run, or only its requests. Fails with {@code CONFLICT} if the run is over,
   * and with {@code INVALID} if a name or a size breaks the rules of histories.
   *
   * @return the task after a result or a failure; empty after steps, a wait or a continuation
   */
  CompletionStage<Optional<TaskView>> report(String id, long token, RunOutput report);

  /**
   * Works like {@link #report}, for a caller that does not need the task.
   *
   * @return whether the run goes on, and its history has a cancel
   */
  CompletionStage<Boolean> reportBriefly(String id, long token, RunOutput report);

  /**
   * Says that nothing of a run works any more. An open task goes to another worker, and no lost
   * worker is counted. A stopped task may clean up. Has no effect on a later run.
   */
  CompletionStage<Void> giveBack(String id, long token);

  /** Reads the history from a position on. Fails with {@code CONFLICT} if the run is over. */
  CompletionStage<HistoryPage> read(String id, long token, int from);

  /** Works like {@link #renew}, and may leave the steps out of the returned task. */
  CompletionStage<TaskView> renewBriefly(String id, long token, Optional<String> progress);
}
