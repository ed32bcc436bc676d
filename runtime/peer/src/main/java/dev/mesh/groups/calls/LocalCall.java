package dev.mesh.groups.calls;

import static dev.mesh.persistence.ReplicatedLogException.Reason.OUTCOME_UNKNOWN;
import static dev.mesh.persistence.ReplicatedLogException.Reason.UNAVAILABLE;

import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.Bytes;

/**
 * A call from this JVM to a group. The call is also the future that its caller waits for: this
 * saves an allocation for each call. Thread-safe.
 */
public final class LocalCall extends OpenCalls.Call<Applied>
    implements GroupRouter.Command, ClientRequests.Caller {

  public enum Kind {
    PROPOSE,
    /** A command that is not retried if an earlier attempt may have taken effect. */
    PROPOSE_ONCE,
    READ,
    QUERY;

    boolean isCommand() {
      return this == PROPOSE || this == PROPOSE_ONCE;
    }
  }

  final Kind kind;
  final long atLeast;
  final Bytes bytes;

  /**
   * @param atLeast the entry that a replica must have applied before it answers a query
   * @param bytes the command or query
   */
  public LocalCall(Kind kind, long atLeast, Bytes bytes) {
    this.kind = kind;
    this.atLeast = atLeast;
    this.bytes = bytes;
  }

  /**
   * Ends this call with a failure: with {@code reason}, or with {@code OUTCOME_UNKNOWN} if an
   * earlier attempt may have taken effect.
   */
  void fail(ReplicatedLogException.Reason reason, String why) {
    boolean uncertain = endAttempts() && kind.isCommand();
    completeExceptionally(uncertain ? failure(why, true) : new ReplicatedLogException(reason, why));
  }

  @Override
  public Throwable failure(String why, boolean uncertain) {
    return uncertain && kind.isCommand()
        ? new ReplicatedLogException(
            OUTCOME_UNKNOWN,
            why + "; the command may or may not take effect: read before trying again")
        : new ReplicatedLogException(
            UNAVAILABLE,
            why
                + "; nothing was done: try again once a majority of the Raft group's peers is up, or ask"
                + " another peer");
  }
}
