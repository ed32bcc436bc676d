package dev.mesh.groups;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.GroupStatus.Configuration;
import dev.mesh.protocols.directory.GroupStatus.LogStatus;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Makes the status that a group's leader reports. */
public final class FakeLeaderStatus {
  private FakeLeaderStatus() {}

  /**
   * Returns the status that a leader reports.
   *
   * @param index the index of the configuration that has these members
   */
  public static GroupStatus of(
      GroupId group,
      PeerId leader,
      Membership members,
      long index,
      boolean committed,
      Set<PeerId> caughtUp) {
    Map<PeerId, FollowerStatus> followers =
        caughtUp.stream()
            .collect(
                Collectors.toMap(
                    Function.identity(), peer -> new FollowerStatus(0, 1, true, true)));
    return new GroupStatus(
        group,
        leader,
        Role.LEADER,
        1,
        Optional.of(leader),
        new LogStatus(0, 0, 0),
        new Configuration(members, index, committed),
        followers);
  }
}
