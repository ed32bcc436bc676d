package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.ReplicaStop;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Decides whether an operator may discard a task, and before which entry of which ledger. */
public final class DiscardCheck {
  private DiscardCheck() {}

  /**
   * Returns the discard that lets a ledger go on. If the task stops no ledger any more, returns its
   * latest discard, so that a repeated command succeeds. Empty if it has never stopped one.
   *
   * @param groups what the replicas have just reported
   * @throws GroupChangeException if the task must not be discarded now
   */
  public static Optional<Discard> discardOf(
      String task, Directory mesh, List<GroupOverview> groups) {
    for (GroupOverview group : groups) {
      OptionalLong index =
          group.members().stream()
              .flatMap(it -> it.stop().stream())
              .filter(it -> it.task().equals(Optional.of(task)))
              .mapToLong(ReplicaStop::index)
              .max();
      if (index.isPresent()) {
        return Optional.of(
            checked(new Discard(group.group(), index.getAsLong(), task), mesh, group));
      }
    }
    return mesh.discards().stream()
        .filter(it -> it.task().equals(task))
        .reduce((older, newer) -> newer);
  }

  private static Discard checked(Discard discard, Directory mesh, GroupOverview group) {
    List<Member> voters = group.members().stream().filter(Member::voter).toList();
    int answering = (int) voters.stream().filter(Member::reachable).count();
    if (mesh.discards().contains(discard)) {
      return discard;
    } else if (StoppedReplicas.isPassed(group, discard.index())) {
      throw refusal(
          "other replicas have applied entry %d of %s with task '%s', so nothing was done; restart the stopped ones with the build of the others"
              .formatted(discard.index(), group.group().describe(), discard.task()));
    } else if (!Quorum.isMajority(answering, voters.size())) {
      throw refusal(
          "only %d of %d replicas of %s answer, and the others may have gone on, so nothing was done; start them first"
              .formatted(answering, voters.size(), group.group().describe()));
    } else if (!mesh.levels().has(Behaviour.DISCARDS)) {
      throw refusal(
          "a discard needs feature level %d, and the mesh is at level %d, so nothing was done; run this build at all peers and end a hold with 'mesh upgrade --release', or restart with a corrected build"
              .formatted(Behaviour.DISCARDS.level(), mesh.levels().current()));
    }
    return discard;
  }

  private static GroupChangeException refusal(String why) {
    return new GroupChangeException(GroupChangeException.Reason.CONFLICT, why);
  }
}
