package dev.mesh.decision.service;

import dev.mesh.protocols.decision.DecisionAnswer;
import dev.mesh.protocols.decision.DecisionChanges;
import dev.mesh.protocols.decision.Motion;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Carries motions and votes to the other peers. Implementations are thread-safe. */
interface VotingProtocol {
  CompletionStage<DecisionAnswer> propose(Motion motion);

  CompletionStage<DecisionAnswer> vote(String id, String voter, boolean approves);

  CompletionStage<DecisionAnswer> find(String id);

  /**
   * Waits until a decision is no longer open.
   *
   * @param isOver says whether the caller has stopped waiting
   */
  CompletionStage<DecisionAnswer> awaitOutcome(String id, BooleanSupplier isOver);

  /** Waits until decisions have changed after a revision. */
  CompletionStage<DecisionChanges> awaitChanges(long revision, BooleanSupplier isOver);

  static boolean isOpen(DecisionAnswer answer) {
    return answer instanceof DecisionAnswer.Found found && found.decision().isOpen();
  }
}
