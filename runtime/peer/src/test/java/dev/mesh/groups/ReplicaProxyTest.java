package dev.mesh.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReplicaProxyTest {
  private static final PeerId A = new PeerId("a");
  private static final GroupId GROUP = new GroupId(7);
  private static final GroupId OTHER = new GroupId(8);

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<GroupCall.Reply> caller = kit.createTestProbe(GroupCall.Reply.class);
  private final TestProbe<GroupCall.AdminReply> admin =
      kit.createTestProbe(GroupCall.AdminReply.class);
  private final ReplicaProxy proxy = new ReplicaProxy();
  private final ActorRef<GroupCall> calls = kit.spawn(proxy.behavior());

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void forwardsCallsToTheCurrentReplicaOfTheirGroup() {
    GroupCall call = new GroupCall.Read(GROUP, List.of(1L), caller.ref());
    proxy.add(OTHER, kit.createTestProbe(GroupMessage.class).ref());
    for (int restart = 0; restart < 2; restart++) {
      TestProbe<GroupMessage> replica = kit.createTestProbe(GroupMessage.class);
      proxy.add(GROUP, replica.ref());
      calls.tell(call);
      replica.expectMessage(call);
    }
    caller.expectNoMessage();
  }

  @Test
  void refusesCallsWithoutAReplicaExceptQueries() {
    calls.tell(new GroupCall.Query(GROUP, 1, 0, Bytes.EMPTY, caller.ref()));
    calls.tell(
        new GroupCall.Propose(
            GROUP,
            List.of(new GroupCall.Command(2, Bytes.EMPTY), new GroupCall.Command(3, Bytes.EMPTY)),
            caller.ref()));
    caller.expectMessage(new GroupCall.NotLeader(List.of(2L, 3L), Optional.empty()));
    calls.tell(new GroupCall.Read(GROUP, List.of(4L), caller.ref()));
    caller.expectMessage(new GroupCall.NotLeader(List.of(4L), Optional.empty()));
  }

  @Test
  void refusesChangesOfAGroupWithoutAReplica() {
    calls.tell(new GroupCall.Reconfigure(GROUP, Membership.of(List.of(A)), admin.ref()));
    calls.tell(new GroupCall.Transfer(GROUP, A, admin.ref()));
    calls.tell(new GroupCall.GetLeaderStatus(GROUP, admin.ref()));
    for (int call = 0; call < 3; call++) {
      GroupCall.NotDone answer = admin.expectMessageClass(GroupCall.NotDone.class);
      assertFalse(answer.isLeader());
      assertEquals(Optional.empty(), answer.leader());
      assertTrue(answer.why().contains("no working replica of Raft group 7"), answer.why());
    }
  }
}
