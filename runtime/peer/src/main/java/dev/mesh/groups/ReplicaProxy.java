package dev.mesh.groups;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupMessage;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Receives the calls of all peers for all groups, and passes each to the group's replica here. One
 * actor does this for all replicas, because a call may arrive before this peer has learned that it
 * should start the replica. Thread-safe.
 */
public final class ReplicaProxy {
  private final Map<GroupId, ActorRef<GroupMessage>> replicas = new ConcurrentHashMap<>();

  ReplicaProxy() {}

  /** Starts the actor and a {@link StatusCollector} below the guardian of this peer. */
  public static ReplicaProxy open(ActorContext<?> guardian) {
    ReplicaProxy proxy = new ReplicaProxy();
    guardian.spawn(proxy.behavior(), PeerActor.REPLICAS.path(), ReplicaStreams.loop());
    guardian.spawn(StatusCollector.create(proxy), PeerActor.STATUSES.path(), ReplicaStreams.loop());
    return proxy;
  }

  Behavior<GroupCall> behavior() {
    return Behaviors.receiveMessage(this::onCall);
  }

  void add(GroupId group, ActorRef<GroupMessage> replica) {
    replicas.put(group, replica);
  }

  void remove(GroupId group) {
    replicas.remove(group);
  }

  /** Returns this peer's replica of the group, if there is one now. */
  Optional<ActorRef<GroupMessage>> replica(GroupId group) {
    return Optional.ofNullable(replicas.get(group));
  }

  private Behavior<GroupCall> onCall(GroupCall call) {
    pass(call);
    return Behaviors.same();
  }

  void pass(GroupCall call) {
    replica(call.group()).ifPresentOrElse(replica -> replica.tell(call), () -> refuse(call));
  }

  /**
   * Refuses a call, so that the caller asks another replica. Two kinds of call get no answer:
   * queries, and requests for a replica's status.
   */
  static void refuse(GroupCall call) {
    Optional<PeerId> unknownLeader = Optional.empty();
    if (call instanceof GroupCall.Propose it) {
      List<Long> ids = it.commands().stream().map(GroupCall.Command::id).toList();
      it.replyTo().tell(new GroupCall.NotLeader(ids, unknownLeader));
    } else if (call instanceof GroupCall.Read it) {
      it.replyTo().tell(new GroupCall.NotLeader(it.ids(), unknownLeader));
    } else if (call instanceof GroupCall.Reconfigure it) {
      it.replyTo().tell(noReplica(it));
    } else if (call instanceof GroupCall.Transfer it) {
      it.replyTo().tell(noReplica(it));
    } else if (call instanceof GroupCall.GetLeaderStatus it) {
      it.replyTo().tell(noReplica(it));
    }
  }

  private static GroupCall.NotDone noReplica(GroupCall call) {
    return new GroupCall.NotDone(
        false, Optional.empty(), "this peer has no working replica of " + call.group().describe());
  }
}
