package dev.mesh.groups.calls;

import dev.mesh.persistence.store.DamagedRowException;
import dev.mesh.protocols.Bytes;

/**
 * A service that runs beside the leading replica of a group, and proposes commands to the group's
 * log. All calls to and from the service run on the event loop of the groups.
 */
public interface LeaderService {

  /** The log of the group. Valid while this replica leads. */
  interface Log {
    /**
     * Proposes a command. Wait for {@link Proposal#accepted}, {@link Proposal#refused} or {@link
     * Proposal#tooLarge} before the next proposal.
     */
    void propose(Bytes command, Proposal proposal);

    /**
     * Asks a majority whether this replica still leads, as for a linearizable read. {@code
     * onConfirmed} never runs if the replica does not, or if too many reads wait.
     */
    void confirmLeadership(Runnable onConfirmed);

    /** Stops the replica as a damaged one, so that another leads. Any thread may call this. */
    void reportDamage(DamagedRowException damage);
  }

  /**
   * Receives the outcome of a command. The outcome may never arrive if the replica loses its
   * leadership.
   */
  interface Proposal {
    /**
     * Called when the command is in this replica's log, after all commands that were accepted
     * before.
     */
    void accepted();

    /** Called when the replica has no room for the command now. The command was dropped. */
    void refused(String why);

    /**
     * Called, before {@link Log#propose} returns, for a command that no entry can ever take. The
     * command was dropped, and must not be proposed again.
     */
    void tooLarge(int bytes, int maxBytes);

    /** Called with the state machine's answer when the command was applied. */
    void applied(Bytes answer);
  }

  /**
   * Called when the replica has become the leader, and its state machine has applied all entries
   * that earlier leaders committed.
   *
   * @param term the Raft term in which the replica leads
   */
  void begin(Log log, long term);

  /** Called when the replica is no longer the leader. */
  void end();
}
