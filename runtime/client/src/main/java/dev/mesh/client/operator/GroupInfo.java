package dev.mesh.client.operator;

import dev.mesh.protocols.Bytes;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A replication group. Only Raft has a leader, a term and a lag. Only pBFT has a primary, a view,
 * view changes, a checkpoint, {@code tolerates} and {@code hasQuorum}.
 *
 * @param group the number of a Raft group, or the digest of a pBFT group
 * @param name the name that an application gave the group
 * @param term the latest term that any replica has reported
 * @param commit the highest commit index that a replica has reported
 * @param applied the index of the last entry that the leader's state machine has applied
 * @param lag the number of entries that the slowest member does not hold yet
 * @param tolerates how many more replicas may fail
 */
public record GroupInfo(
    String group,
    Optional<String> name,
    String protocol,
    Optional<String> leader,
    Optional<Long> term,
    Optional<String> primary,
    Optional<Long> view,
    Optional<Long> viewChanges,
    Optional<Long> commit,
    Optional<Long> applied,
    Optional<Long> lag,
    Optional<Long> checkpoint,
    Optional<Long> tolerates,
    Optional<Boolean> hasQuorum,
    List<Member> members) {
  public static final String RAFT = "raft";
  public static final String PBFT = "pbft";

  /**
   * A member of a group.
   *
   * @param role primary or backup in pBFT. In Raft: leader, follower, learner, or unreadable (the
   *     replica is damaged and takes no part); absent for a silent voter while no leader is known
   * @param voter whether the member counts towards the majority
   * @param reachable whether the member's replica answered
   * @param faulty whether the member was caught lying in pBFT
   * @param match the index up to which the member has stored the leader's log
   * @param applied the index of the last entry that the member's state machine has applied
   * @param lag the number of the leader's entries that the member is not known to hold
   * @param lagMs how long the member takes to get those entries
   * @param snapshot the snapshot that is on its way to the member
   */
  public record Member(
      String id,
      Optional<String> role,
      boolean voter,
      boolean reachable,
      Optional<Boolean> faulty,
      Optional<Long> match,
      Optional<Long> applied,
      Optional<Long> lag,
      Optional<Long> lagMs,
      Optional<Snapshot> snapshot) {}

  /** The progress of a snapshot; {@code percent} is an estimate. */
  public record Snapshot(long sentBytes, int percent) {}

  /**
   * A violation of the pBFT protocol.
   *
   * @param verified whether the answering peer has checked the proof
   */
  public record Evidence(
      String kind,
      String accused,
      String reporter,
      Instant time,
      boolean verified,
      String detail,
      @Wire.Base64 Bytes proof) {}
}
