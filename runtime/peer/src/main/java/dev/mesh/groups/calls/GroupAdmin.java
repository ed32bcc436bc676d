package dev.mesh.groups.calls;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.util.concurrent.CompletionStage;

/**
 * Changes the members of any group, from any peer: the group's leader carries out each call.
 * Thread-safe.
 *
 * <p>Every stage ends within {@code mesh.replication.call-timeout}. It fails with {@link
 * GroupChangeException} if the leader refuses the change, and with {@link
 * dev.mesh.persistence.ReplicatedLogException} if no leader answers.
 */
public interface GroupAdmin {

  /**
   * Changes the group's members. One call adds or removes at most one voter, but any number of
   * learners. Completes once the change is committed, with the index of the configuration in the
   * group's log.
   */
  CompletionStage<Long> reconfigure(GroupId group, Membership next);

  /** Transfers the leadership to the voter {@code to}. Completes once {@code to} leads. */
  CompletionStage<Void> transfer(GroupId group, PeerId to);

  /** Returns the status that the group's leader reports. */
  CompletionStage<GroupStatus> status(GroupId group);
}
