package dev.mesh.http.api;

import dev.mesh.events.Offence;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.raft.FollowerStatus;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/**
 * The replication groups of the mesh, as operators see and change them. A stage that fails with a
 * {@link Problem} passes that problem on to the client. Implementations are thread-safe and do not
 * block.
 */
public interface ConsensusApi {

  /**
   * Returns all groups, ordered by their numbers. Completes within a few seconds, even if some
   * replicas have not answered by then.
   */
  CompletionStage<List<Group>> groups();

  /** Returns the pBFT groups whose replicas run at this peer, by name. */
  SortedMap<String, PbftStatus> pbftGroups();

  /** Returns the participants of pBFT that have recently been caught lying. */
  Set<PeerId> knownFaulty();

  /** Returns the known offences (violations of the pBFT protocol), newest first. */
  List<Offence.Sighting> evidence();

  /** Makes a peer a voter of a group. The peer is a learner until its log has caught up. */
  CompletionStage<Change> add(String group, String peer);

  /** Removes a voter or learner from a group. */
  CompletionStage<Change> remove(String group, String peer);

  /** Transfers a group's leadership to another of its voters. */
  CompletionStage<Change> transfer(String group, String peer);

  /**
   * Removes peers that will never return, when a majority of the peers is lost. Fails if any of the
   * named peers still answers.
   */
  CompletionStage<Forgotten> forget(Set<String> peers);

  /**
   * The status of a group. Unknown values are absent.
   *
   * @param id the group's number
   * @param name the name that an application gave the group
   * @param protocol the consensus protocol, such as {@code raft}
   * @param term the latest term that any replica has reported
   */
  record Group(
      String id,
      Optional<String> name,
      String protocol,
      List<Member> members,
      Optional<String> leader,
      OptionalLong term,
      Progress progress) {
    public Group {
      members = List.copyOf(members);
    }
  }

  /**
   * The progress of a group's log. Unknown values are absent.
   *
   * @param commit the highest commit index that a replica has reported
   * @param applied the index of the last entry that the leader's state machine has applied
   * @param lag the number of entries that the slowest member does not hold yet
   */
  record Progress(OptionalLong commit, OptionalLong applied, OptionalLong lag) {}

  /**
   * A member of a group.
   *
   * @param role leader, follower, learner, or unreadable (the replica is damaged and does not
   *     participate). The role of a voter is absent if the voter has not answered and no leader is
   *     known
   * @param voter whether the member counts towards the majority
   * @param reachable whether the member's replica answered
   * @param match the index up to which the member has stored the leader's log
   * @param applied the index of the last entry that the member's state machine has applied
   * @param lag the number of the leader's entries that the member is not known to hold
   * @param follower the leader's view of the member
   */
  record Member(
      String id,
      Optional<String> role,
      boolean voter,
      boolean reachable,
      OptionalLong match,
      OptionalLong applied,
      OptionalLong lag,
      Optional<FollowerStatus> follower) {}

  /**
   * The result of a change.
   *
   * @param outcome voter, learner, removed, leader or unchanged
   * @param message a human-readable description of the outcome and its consequences
   */
  record Change(String group, String peer, String outcome, String message) {}

  /**
   * The groups that may have lost data because {@link #forget} removed peers.
   *
   * @param incomplete groups that may lack their last writes
   * @param empty groups that lost all replicas and start empty
   * @param message a human-readable description of the result
   */
  record Forgotten(List<String> incomplete, List<String> empty, String message) {
    public Forgotten {
      incomplete = List.copyOf(incomplete);
      empty = List.copyOf(empty);
    }
  }
}
