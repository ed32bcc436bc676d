package dev.mesh.peer.operations;

import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.groups.admin.GroupOverview.Member;
import dev.mesh.groups.admin.GroupOverview.MemberRole;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.directory.ReplicaStop;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Makes the reports of a ledger's replicas at the peers a, b and c. */
final class Replicas {
  static final PeerId A = new PeerId("a");
  static final PeerId B = new PeerId("b");
  static final PeerId C = new PeerId("c");
  static final GroupId LEDGER = new GroupId(2);
  static final Directory MESH =
      InitialDirectory.directory(List.of(A, B, C), 1).startingAt(Behaviour.DISCARDS.level());

  private static final OptionalLong NONE = OptionalLong.empty();

  private Replicas() {}

  static Member running(PeerId peer, long applied) {
    return new Member(
        peer,
        Optional.of(MemberRole.FOLLOWER),
        true,
        true,
        NONE,
        OptionalLong.of(applied),
        NONE,
        Optional.empty(),
        Optional.empty());
  }

  static Member silent(PeerId peer) {
    return new Member(
        peer, Optional.empty(), true, false, NONE, NONE, NONE, Optional.empty(), Optional.empty());
  }

  static Member stopped(PeerId peer, ReplicaStop stop) {
    return new Member(
        peer,
        Optional.of(MemberRole.UNREADABLE),
        true,
        true,
        NONE,
        NONE,
        NONE,
        Optional.of(stop),
        Optional.empty());
  }

  /** Returns a replica whose rule has thrown on the task t. */
  static Member faulty(PeerId peer, long index) {
    return stopped(peer, ReplicaStop.fault("an error", index, Optional.of("t")));
  }

  static GroupOverview group(GroupId id, Optional<PeerId> leader, Member... members) {
    return new GroupOverview(id, "", List.of(members), leader, NONE, NONE, NONE, NONE);
  }

  static GroupOverview leaderless(Member... members) {
    return group(LEDGER, Optional.empty(), members);
  }
}
