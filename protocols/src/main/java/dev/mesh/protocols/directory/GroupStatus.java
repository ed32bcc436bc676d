package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Map;
import java.util.Optional;

/**
 * The status of a group, as one of its replicas knows it. Indexes are those of the group's log.
 *
 * @param replica the peer that holds this replica
 * @param role the replica's role in {@code term}
 * @param leader the leader that this replica knows, if any
 * @param followers the status of each other member, if this replica is the leader. The map is
 *     filled only on request; it is empty in the frequent status updates that a replica publishes
 *     by itself
 */
public record GroupStatus(
    GroupId group,
    PeerId replica,
    Role role,
    long term,
    Optional<PeerId> leader,
    LogStatus log,
    Configuration configuration,
    Map<PeerId, FollowerStatus> followers) {

  /** How far the replica's log reaches, and how much of it is committed and applied. */
  public record LogStatus(long commitIndex, long appliedIndex, long lastIndex) {}

  /**
   * The latest configuration in the replica's log.
   *
   * @param index the configuration's index in the log; 0 for the group's first one
   * @param committed whether the configuration is committed; until then the leader refuses another
   *     change
   */
  public record Configuration(Membership members, long index, boolean committed) {}

  public GroupStatus {
    followers = Map.copyOf(followers);
  }

  /** Returns the members of the latest configuration. */
  public Membership members() {
    return configuration.members();
  }

  /** Returns whether a follower or learner keeps up with the leader's log. */
  public boolean isCaughtUp(PeerId peer) {
    FollowerStatus follower = followers.get(peer);
    return follower != null && follower.isCaughtUp();
  }
}
