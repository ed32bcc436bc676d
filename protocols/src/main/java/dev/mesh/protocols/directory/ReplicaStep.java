package dev.mesh.protocols.directory;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.List;

/** One step that brings a group closer to the replicas that it should have. */
public sealed interface ReplicaStep {

  /** Returns the peer whose replica changes. */
  PeerId peer();

  /**
   * A change of the group's configuration. It adds or removes at most one voter, as Raft requires.
   */
  sealed interface Reconfigure extends ReplicaStep {
    /** Returns the configuration that results from applying this change to {@code members}. */
    Membership after(Membership members);
  }

  /** Starts to copy the group to the peer, which does not vote yet. */
  record AddLearner(PeerId peer) implements Reconfigure {
    @Override
    public Membership after(Membership members) {
      return new Membership(members.voters(), with(members.learners(), peer));
    }
  }

  /** Promotes a learner to a voter, after the learner has caught up. */
  record Promote(PeerId peer) implements Reconfigure {
    @Override
    public Membership after(Membership members) {
      return new Membership(with(members.voters(), peer), without(members.learners(), peer));
    }
  }

  /** Removes the replica of a voter that is not the leader. */
  record RemoveVoter(PeerId peer) implements Reconfigure {
    @Override
    public Membership after(Membership members) {
      return new Membership(without(members.voters(), peer), members.learners());
    }
  }

  /** Removes the replica of a learner. */
  record RemoveLearner(PeerId peer) implements Reconfigure {
    @Override
    public Membership after(Membership members) {
      return new Membership(members.voters(), without(members.learners(), peer));
    }
  }

  /** Transfers the leadership to a voter that has caught up. */
  record TransferLeadership(PeerId peer) implements ReplicaStep {}

  private static List<PeerId> with(List<PeerId> peers, PeerId peer) {
    List<PeerId> more = new ArrayList<>(peers);
    more.add(peer);
    return more;
  }

  private static List<PeerId> without(List<PeerId> peers, PeerId peer) {
    return peers.stream().filter(other -> !other.equals(peer)).toList();
  }
}
