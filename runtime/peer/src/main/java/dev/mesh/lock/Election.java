package dev.mesh.lock;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Chooses one leader among candidates, in the order in which they called {@link #campaign}.
 *
 * <pre>{@code
 * mesh.election("scheduler").campaign().thenAccept(lease -> {
 *   System.out.println("leading with token " + lease.token());
 *   lease.onLost(() -> System.out.println("no longer leading"));
 * });
 * }</pre>
 *
 * <p>A candidate's name is the owner name of its session. That name is the peer's id, unless the
 * application has opened the session. Stages fail with {@link LockException}. Thread-safe.
 */
public interface Election {
  /**
   * The winner of an election.
   *
   * @param token the fencing token, which is greater than the tokens of all earlier leaders
   */
  record Leader(String candidate, long token) {}

  /**
   * Waits until this candidate leads. Close the lease to resign, or cancel the future to withdraw.
   * The stage fails if the candidate's session ends first; campaign again then.
   */
  CompletionStage<Lease> campaign();

  /** Returns the present leader, by a linearizable read; empty if there is no candidate. */
  CompletionStage<Optional<Leader>> leader();

  /**
   * Streams the current leader and then each change. A slow reader may miss a leader that led only
   * briefly.
   */
  Source<Optional<Leader>, NotUsed> watch();
}
