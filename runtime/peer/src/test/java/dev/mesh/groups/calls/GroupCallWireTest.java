package dev.mesh.groups.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.serialization.MeshSerializer;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.directory.ReplicaStop;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Role;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the serialization of all messages between routers and replicas. */
class GroupCallWireTest {
  private static final ActorTestKit KIT = ActorTestKit.create();
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");
  private static final GroupId GROUP = new GroupId(7);
  private static final Membership MEMBERS = new Membership(List.of(A, B), List.of(C));
  private static final GroupStatus STATUS =
      new GroupStatus(
          GROUP,
          A,
          Role.LEADER,
          3,
          Optional.of(A),
          new GroupStatus.LogStatus(9, 8, 10),
          new GroupStatus.Configuration(MEMBERS, 4, true),
          Map.of(B, new FollowerStatus(9, 10, true, true)));
  private static final Bytes BYTES = Bytes.utf8("bytes");
  private static final List<Long> IDS = List.of(1L, Long.MAX_VALUE);

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  static Stream<WireMessage> messages() {
    ActorRef<GroupCall.Reply> caller = KIT.createTestProbe(GroupCall.Reply.class).ref();
    ActorRef<GroupCall.AdminReply> admin = KIT.createTestProbe(GroupCall.AdminReply.class).ref();
    ActorRef<GroupCall.ReplicaStatus> inspector =
        KIT.createTestProbe(GroupCall.ReplicaStatus.class).ref();
    return Stream.of(
        new GroupCall.Propose(
            GROUP,
            List.of(new GroupCall.Command(1, BYTES), new GroupCall.Command(2, Bytes.EMPTY)),
            caller),
        new GroupCall.Read(GROUP, IDS, caller),
        new GroupCall.Query(GROUP, 3, 9, BYTES, caller),
        new GroupCall.GetReplicaStatus(GROUP, inspector),
        GroupCall.ReplicaStatus.running(STATUS),
        GroupCall.ReplicaStatus.stopped(B, ReplicaStop.fault("an error", 7, Optional.of("task"))),
        new GroupCall.Reconfigure(GROUP, MEMBERS, admin),
        new GroupCall.Transfer(GROUP, B, admin),
        new GroupCall.GetLeaderStatus(GROUP, admin),
        new GroupCall.Done(5),
        new GroupCall.LeaderStatus(STATUS),
        new GroupCall.NotDone(true, Optional.empty(), "why"),
        new GroupCall.NotDone(false, Optional.of(A), "why"),
        new GroupCall.Answers(
            List.of(
                new GroupCall.Answer(1, 7, BYTES),
                new GroupCall.Answer(2, Long.MAX_VALUE, Bytes.EMPTY))),
        new GroupCall.NotLeader(IDS, Optional.of(B)),
        new GroupCall.NotLeader(IDS, Optional.empty()),
        new GroupCall.Overloaded(IDS, "too much"),
        new GroupCall.Unknown(IDS));
  }

  static Stream<CallFrame.Content> frames() {
    return Stream.concat(
        Stream.of(
            new CallFrame.Commands(List.of(new GroupCall.Command(1, BYTES))),
            new CallFrame.Reads(IDS)),
        messages()
            .filter(GroupCall.Reply.class::isInstance)
            .map(it -> new CallFrame.Replied((GroupCall.Reply) it)));
  }

  @ParameterizedTest
  @MethodSource("frames")
  void restoresEveryFrame(CallFrame.Content content) {
    CallFrame frame = new CallFrame(GROUP, -7, content);
    assertEquals(frame, CallFrame.fromBytes(frame.toBytes()));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void restoresEveryMessage(WireMessage message) throws Exception {
    Serialization serialization = SerializationExtension.get(Adapter.toClassic(KIT.system()));
    MeshSerializer serializer = (MeshSerializer) serialization.serializerFor(message.getClass());
    byte[] bytes = serialization.serialize(message).get();
    Object read =
        serialization
            .deserialize(bytes, serializer.identifier(), serializer.manifest(message))
            .get();
    assertEquals(message, read);
  }

  @Test
  void testsEveryMessage() {
    Set<Class<?>> all =
        Stream.of(GroupCall.class.getDeclaredClasses())
            .filter(Class::isRecord)
            .filter(WireMessage.class::isAssignableFrom)
            .collect(Collectors.toSet());
    assertEquals(all, messages().map(Object::getClass).collect(Collectors.toSet()));
  }
}
