package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.raft.FollowerStatus;
import java.util.List;
import java.util.Optional;

/** Reports the snapshots that are on their way to members. */
final class SnapshotsUnderWay {
  private SnapshotsUnderWay() {}

  static List<Finding> findings(List<GroupOverview> groups) {
    return groups.stream()
        .flatMap(group -> group.members().stream().flatMap(it -> finding(group, it).stream()))
        .toList();
  }

  private static Optional<Finding> finding(GroupOverview group, Member member) {
    boolean isInReach =
        member
            .follower()
            .flatMap(FollowerStatus::lag)
            .map(FollowerStatus.Lag::isInReach)
            .orElse(true);
    return member
        .follower()
        .flatMap(FollowerStatus::snapshot)
        .map(snapshot ->
            new Finding(
                "%s gets a snapshot of %s: %s"
                    .formatted(member.peer(), group.group().describe(), snapshot.describe()),
                isInReach
                    ? "wait until it has caught up"
                    : "the leader has no room for the writes since then, so another snapshot will follow; free disk space at the leader, write less, or give %s a faster link"
                        .formatted(member.peer())));
  }
}
