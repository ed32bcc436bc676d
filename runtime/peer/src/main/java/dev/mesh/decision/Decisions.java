package dev.mesh.decision;

import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.decision.Motion;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Lets peers or named agents decide by vote.
 *
 * <pre>{@code
 * Decisions decisions = mesh.decisions();
 * decisions.onApproved("deploy", motion -> System.out.println("deploying " + motion.body()));
 * decisions.propose(Proposal.of("version 2").type("deploy"))
 *     .thenCompose(decision -> decisions.vote(decision.id(), true));
 * }</pre>
 *
 * <p>Each voter has one vote, which cannot be changed. A decision ends as soon as the remaining
 * votes cannot affect its outcome. The outcome is final. Stages fail with {@link
 * DecisionException}. Thread-safe; nothing here blocks.
 */
public interface Decisions {
  /**
   * A built-in proposal type. If such a proposal is approved, the mesh assigns a waiting task to a
   * peer. The proposal's body is {@code {"task": ID, "peer": ID}}. With the body {@code
   * {"task_assignment": ID, "assigned_to": NAME}}, the task goes to the agent of that name, or else
   * to the peer.
   */
  String TASK_ASSIGNMENT = "task_assignment";

  /** Checks a proposal and puts it to the vote. */
  CompletionStage<Decision> propose(Proposal proposal);

  /** Casts the vote of this peer. */
  CompletionStage<Decision> vote(String id, boolean approve);

  /** Casts the vote of a named voter. Repeating the same vote has no effect. */
  CompletionStage<Decision> vote(String id, String voter, boolean approve);

  default CompletionStage<Decision> get(String id) {
    return await(id, Duration.ZERO);
  }

  /** Returns a decision as soon as it has an outcome, or after {@code wait} if it is still open. */
  CompletionStage<Decision> await(String id, Duration wait);

  /** Returns the decisions that the mesh keeps, newest first. Needs a majority. */
  CompletionStage<List<Decision>> list();

  /** Returns the open decisions that wait for a voter's vote, the earliest deadline first. */
  default CompletionStage<List<Decision>> awaitingVoteOf(String voter) {
    Proposal.checkName("voter", voter);
    return list()
        .thenApply(all ->
            all.stream()
                .filter(it -> it.awaitsVoteOf(voter))
                .sorted(Comparator.comparingLong(it -> it.motion().deadlineMillis()))
                .toList());
  }

  /**
   * Streams all decisions that the mesh keeps, and then each decision that is new or has changed. A
   * slow reader gets only the latest state of a decision. Voters learn of proposals in this way.
   */
  Source<Decision, NotUsed> watch();

  /** Checks proposals before they are put to the vote. */
  @FunctionalInterface
  interface Validator {
    /**
     * Returns why a motion (a proposal with its defaults filled in) is refused; empty if it may be
     * voted on. Runs on a callback thread, and may block.
     */
    Optional<String> objection(Motion motion);
  }

  /**
   * Sets the validator for a proposal type. The validator checks only the proposals that are made
   * at this peer.
   */
  void validate(String type, Validator validator);

  /** Acts on approved decisions. */
  @FunctionalInterface
  interface Handler {
    /**
     * Carries out an approved motion. A normal return confirms that the work is done. This method
     * may block.
     */
    void handle(Motion motion) throws Exception;
  }

  /**
   * Sets this peer's handler for a type. Each approved decision becomes a task of the kind {@code
   * decision.TYPE}, so one handler in the mesh gets it. If that handler fails or its peer is lost,
   * the task runs again, perhaps at another peer. After 100 failures, the task waits for {@code
   * mesh retry}. The task expires 30 days after the decision's deadline.
   */
  void onApproved(String type, Handler handler);

  /** Returns the decisions of which this peer has a copy, without asking other peers. */
  List<Decision> localCopies();
}
