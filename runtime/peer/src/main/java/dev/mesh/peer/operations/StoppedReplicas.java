package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reports the replicas that have stopped at a committed entry that their build cannot read. */
final class StoppedReplicas {
  private record Stop(GroupId group, String reason) {}

  private StoppedReplicas() {}

  /** Returns the diagnosis with one more problem for each peer that has such replicas. */
  static Diagnosis addTo(Diagnosis mesh, List<GroupOverview> groups) {
    Map<PeerId, List<Stop>> byPeer = new TreeMap<>();
    for (GroupOverview group : groups) {
      for (GroupOverview.Member member : group.members()) {
        member
            .unreadableEntry()
            .map(reason -> new Stop(group.group(), reason))
            .ifPresent(
                it -> byPeer.computeIfAbsent(member.peer(), any -> new ArrayList<>()).add(it));
      }
    }
    List<Finding> problems = new ArrayList<>();
    byPeer.forEach((peer, stops) -> problems.add(finding(peer, stops)));
    problems.addAll(mesh.problems()); // these may only be the consequences
    boolean isDegraded = mesh.status() == Diagnosis.Status.HEALTHY && !problems.isEmpty();
    return new Diagnosis(
        isDegraded ? Diagnosis.Status.DEGRADED : mesh.status(),
        problems,
        mesh.warnings(),
        mesh.stopRisk(),
        mesh.shards());
  }

  private static Finding finding(PeerId peer, List<Stop> stops) {
    Stop first = stops.get(0);
    String more = stops.size() == 1 ? "" : "; " + stops.size() + " of its replicas have stopped so";
    return new Finding(
        "%s has stopped its replica of Raft group %s: %s%s"
            .formatted(peer, first.group().value(), first.reason(), more),
        "restart %s with a build that knows the command, usually the build of the other peers; keep its data folder"
            .formatted(peer));
  }
}
