package dev.mesh.groups;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.GroupStatus.Configuration;
import dev.mesh.protocols.directory.GroupStatus.LogStatus;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Raft;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Makes the {@link GroupStatus} of a replica from its Raft core. */
final class StatusReporter {
  private final RaftReplica.Parts parts;

  StatusReporter(RaftReplica.Parts parts) {
    this.parts = parts;
  }

  /**
   * Tells the listener the status. Leaves out the followers, because this method is called whenever
   * entries are applied.
   */
  void publish() {
    parts.statusListener().accept(status(Map.of()));
  }

  /**
   * @param snapshots returns the snapshot that is on its way to a follower
   */
  GroupStatus withFollowers(Function<PeerId, Optional<FollowerStatus.Snapshot>> snapshots) {
    Map<PeerId, FollowerStatus> followers = new HashMap<>(parts.raft().followers());
    followers.replaceAll((peer, follower) -> follower.with(snapshots.apply(peer)));
    return status(followers);
  }

  private GroupStatus status(Map<PeerId, FollowerStatus> followers) {
    Raft raft = parts.raft();
    return new GroupStatus(
        parts.group(),
        parts.self(),
        raft.role(),
        raft.term(),
        raft.leader(),
        new LogStatus(raft.commitIndex(), raft.appliedIndex(), raft.lastIndex()),
        new Configuration(raft.membership(), raft.membershipIndex(), raft.isMembershipCommitted()),
        followers);
  }
}
