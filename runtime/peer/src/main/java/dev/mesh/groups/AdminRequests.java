package dev.mesh.groups;

import dev.mesh.groups.calls.GroupCall;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Raft;
import dev.mesh.protocols.raft.Role;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One replica's unanswered requests to change the group's members or its leader. Their number is
 * bounded, because the core takes one change at a time and refuses others. Used by the {@link
 * RaftReplica} alone.
 */
final class AdminRequests {
  private final PeerId self;
  private final Raft raft;
  private final Map<Long, ActorRef<GroupCall.AdminReply>> pending = new HashMap<>();

  /**
   * The id of the latest request. These ids count down, so that they never collide with the ids of
   * clients' commands and reads, which count up.
   */
  private long lastId;

  AdminRequests(PeerId self, Raft raft) {
    this.self = self;
    this.raft = raft;
  }

  Input reconfigure(GroupCall.Reconfigure request) {
    return new Input.Reconfigure(add(request.replyTo()), request.next());
  }

  Input transfer(GroupCall.Transfer request) {
    return new Input.TransferLeadership(add(request.replyTo()), request.to());
  }

  private long add(ActorRef<GroupCall.AdminReply> replyTo) {
    pending.put(--lastId, replyTo);
    return lastId;
  }

  boolean isPending(long id) {
    return pending.containsKey(id);
  }

  void onReconfigured(Effect.Reconfigured done) {
    answer(done.id(), new GroupCall.Done(done.index()));
  }

  void onLeadershipTransferred(Effect.LeadershipTransferred done) {
    answer(done.id(), new GroupCall.Done(0));
  }

  void onRefused(Effect.Refused refused) {
    answer(refused.id(), refusal(refused.why()));
  }

  /** Returns a refusal that names the leader, if another replica is known to lead. */
  GroupCall.NotDone refusal(String why) {
    Optional<PeerId> otherLeader = raft.leader().filter(peer -> !peer.equals(self));
    return new GroupCall.NotDone(raft.role() == Role.LEADER, otherLeader, why);
  }

  private void answer(long id, GroupCall.AdminReply reply) {
    pending.remove(id).tell(reply);
  }
}
