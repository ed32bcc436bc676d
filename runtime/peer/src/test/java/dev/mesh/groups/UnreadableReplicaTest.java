package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.directory.ReplicaStop.Cause;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class UnreadableReplicaTest {
  private static final GroupId GROUP = new GroupId(3);
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId SELF = new PeerId("self");

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<ReplicaManager.Command> manager = kit.createTestProbe();

  /** A group that carries out every request. */
  private final class Group implements GroupAdmin {
    private final Set<PeerId> caughtUp;
    private volatile Membership members = Membership.of(List.of(A, B, SELF));
    private final TestProbe<GroupId> asked = kit.createTestProbe();

    Group(Set<PeerId> caughtUp) {
      this.caughtUp = caughtUp;
    }

    @Override
    public CompletionStage<Long> reconfigure(GroupId group, Membership next) {
      members = next;
      return CompletableFuture.completedStage(9L);
    }

    @Override
    public CompletionStage<Void> transfer(GroupId group, PeerId to) {
      throw new AssertionError("a repair must not move the leadership of " + group);
    }

    @Override
    public CompletionStage<GroupStatus> status(GroupId group) {
      asked.ref().tell(group);
      return CompletableFuture.completedStage(
          FakeLeaderStatus.of(group, A, members, 0, true, caughtUp));
    }
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private ActorRef<GroupMessage> start(Group group) {
    return start(group, ReplicaStop.of(Cause.DAMAGE, "a checksum is wrong"));
  }

  private ActorRef<GroupMessage> start(Group group, ReplicaStop stop) {
    return kit.spawn(
        UnreadableReplica.create(
            new UnreadableReplica.Parts(
                GROUP, SELF, group, Duration.ofMillis(1), manager.ref(), stop)));
  }

  @Test
  void leavesTheGroupOnceTwoOtherCopiesAreUpToDate() {
    Group group = new Group(Set.of(B));
    start(group);
    manager.expectMessage(new ReplicaManager.RemovalConfirmed(GROUP));
    assertEquals(Membership.of(List.of(A, B)), group.members);
  }

  @Test
  void staysWhileOnlyOneOtherCopyIsUpToDate() {
    Group group = new Group(Set.of());
    start(group);
    for (int i = 0; i < 5; i++) {
      group.asked.receiveMessage();
    }
    assertEquals(Membership.of(List.of(A, B, SELF)), group.members);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNREADABLE_ENTRY", "FAULT", "MEMORY"})
  void keepsSoundDataAndSaysWhyItHasStopped(Cause cause) {
    Group group = new Group(Set.of(B));
    ReplicaStop reason = ReplicaStop.of(cause, "why");
    TestProbe<GroupCall.ReplicaStatus> inspector = kit.createTestProbe();
    start(group, reason).tell(new GroupCall.GetReplicaStatus(GROUP, inspector.ref()));
    inspector.expectMessage(
        new GroupCall.ReplicaStatus(
            SELF, Optional.empty(), Optional.of("why"), Optional.of(reason)));
    manager.expectNoMessage(Duration.ofMillis(200));
    assertEquals(Membership.of(List.of(A, B, SELF)), group.members);
  }

  @Test
  void confirmsItsRemovalByTheGroup() {
    start(new Group(Set.of())).tell(new ConfirmRemoval(5, manager.ref()));
    manager.expectMessage(new ReplicaManager.RemovalConfirmed(GROUP));
  }

  @Test
  void givesUpAnOutdatedStateOnlyIfTheGroupCanSpareIt() {
    ReplicaStop noRoom = ReplicaStop.of(Cause.NO_ROOM, "why");
    Group needy = new Group(Set.of());

    start(new Group(Set.of(B)), noRoom);
    manager.expectMessage(new ReplicaManager.RemovalConfirmed(GROUP));
    start(needy, noRoom);
    manager.expectMessage(new ReplicaManager.Reopen(GROUP));

    assertEquals(Membership.of(List.of(A, B, SELF)), needy.members);
  }
}
