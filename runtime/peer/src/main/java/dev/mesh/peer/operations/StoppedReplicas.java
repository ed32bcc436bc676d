package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reports the replicas that have stopped, and whose data must be kept. */
final class StoppedReplicas {
  private record Stop(GroupOverview group, ReplicaStop why) {}

  private StoppedReplicas() {}

  /** Returns a finding for each fault of a rule, and then one for each peer with other stops. */
  static List<Finding> findings(Directory mesh, List<GroupOverview> groups) {
    Map<Stop, List<PeerId>> faults = new LinkedHashMap<>();
    Map<PeerId, List<Stop>> others = new TreeMap<>();
    for (GroupOverview group : groups) {
      for (Member member : group.members()) {
        Optional<ReplicaStop> why = member.stop().filter(it -> it.cause() != Cause.DAMAGE);
        if (why.isPresent() && why.get().cause() == Cause.FAULT) {
          faults
              .computeIfAbsent(new Stop(group, why.get()), any -> new ArrayList<>())
              .add(member.peer());
        } else if (why.isPresent()) {
          others
              .computeIfAbsent(member.peer(), any -> new ArrayList<>())
              .add(new Stop(group, why.get()));
        }
      }
    }
    List<Finding> findings = new ArrayList<>();
    faults.forEach((stop, peers) -> findings.add(finding(stop, peers, mesh)));
    others.forEach((peer, stops) -> findings.add(finding(stops, peer, mesh)));
    return findings;
  }

  /** Returns whether a replica of the group has applied an entry. */
  static boolean isPassed(GroupOverview group, long index) {
    return group.members().stream()
        .anyMatch(it ->
            it.applied().orElse(0) >= index
                || it.stop().map(ReplicaStop::index).orElse(0L) > index);
  }

  private static Finding finding(Stop stop, List<PeerId> peers, Directory mesh) {
    return stop.why()
        .finding(stop.group().group(), peers, mesh, isPassed(stop.group(), stop.why().index()));
  }

  private static Finding finding(List<Stop> stops, PeerId peer, Directory mesh) {
    Finding first = finding(stops.get(0), List.of(peer), mesh);
    String more = stops.size() == 1 ? "" : "; " + stops.size() + " of its replicas have stopped";
    return new Finding(first.what() + more, first.remedy());
  }
}
