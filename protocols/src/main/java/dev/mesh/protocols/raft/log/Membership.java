package dev.mesh.protocols.raft.log;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The members of a group (thesis §4). Voters elect leaders and count in the commit rule; learners
 * only receive the log. Both lists are sorted and have no duplicates, so equal memberships have
 * equal bytes.
 *
 * <p>A voter is one replica of a peer, identified by the replica's incarnation. A peer that loses
 * its data starts a new replica, which knows nothing of the votes and acknowledgements of the old
 * one. The new replica therefore may not vote until the group has added it as a learner and then
 * made it a voter.
 *
 * @param voters at least one, except in {@link #NONE}
 * @param learners members without a vote; a group has at most {@value #MAX_MEMBERS} voters and
 *     learners
 * @param incarnations the incarnation of each voter's replica, if it is not {@link
 *     #FIRST_INCARNATION}. {@link #withLearner}, {@link #withVoter} and {@link #without} drop the
 *     incarnations, because the leader adds them to each change
 */
public record Membership(
    List<PeerId> voters, List<PeerId> learners, SortedMap<PeerId, Long> incarnations) {
  /**
   * The incarnation of the replicas that founded the group. Replicas that are created later get a
   * random incarnation.
   */
  public static final long FIRST_INCARNATION = 0;

  public static final int MAX_MEMBERS = 100;

  /**
   * The membership that a new replica starts with when it joins an existing group. Such a replica
   * does not campaign; it learns the members from the log or from a snapshot.
   */
  public static final Membership NONE = new Membership(List.of(), List.of());

  /**
   * A buffer size that is enough for a typical membership, or for a {@link SnapshotMark} that
   * contains it.
   */
  static final int EXPECTED_BYTES = 256;

  private static final int FORMAT = 1;

  public Membership {
    voters = List.copyOf(new TreeSet<>(voters));
    learners = List.copyOf(new TreeSet<>(learners));
    SortedMap<PeerId, Long> others = new TreeMap<>(incarnations);
    others.keySet().retainAll(voters);
    others.values().removeIf(incarnation -> incarnation == FIRST_INCARNATION);
    incarnations = Collections.unmodifiableSortedMap(others);
    if (voters.isEmpty() && !learners.isEmpty()) {
      throw new IllegalArgumentException(
          "the learners %s have no voter; a Raft group needs at least one".formatted(learners));
    }
    if (voters.size() + learners.size() > MAX_MEMBERS) {
      throw new IllegalArgumentException(
          "the Raft group would have %s members; at most %s are allowed"
              .formatted(voters.size() + learners.size(), MAX_MEMBERS));
    }
    for (PeerId learner : learners) {
      if (voters.contains(learner)) {
        throw new IllegalArgumentException(learner + " is both a voter and a learner");
      }
    }
  }

  /** Creates a membership whose voters all have {@link #FIRST_INCARNATION}. */
  public Membership(List<PeerId> voters, List<PeerId> learners) {
    this(voters, learners, Collections.emptySortedMap());
  }

  /** Returns a membership without learners. */
  public static Membership of(Collection<PeerId> voters) {
    return new Membership(List.copyOf(voters), List.of());
  }

  public boolean isVoter(PeerId peer) {
    return voters.contains(peer);
  }

  /** Returns whether the replica of {@code peer} with this incarnation is a voter. */
  public boolean isVoter(PeerId peer, long incarnation) {
    return isVoter(peer) && incarnationOf(peer) == incarnation;
  }

  /** Returns the incarnation of a voter's replica. */
  public long incarnationOf(PeerId voter) {
    return incarnations.getOrDefault(voter, FIRST_INCARNATION);
  }

  public boolean isMember(PeerId peer) {
    return isVoter(peer) || learners.contains(peer);
  }

  /** Returns the voters, then the learners. */
  public List<PeerId> members() {
    List<PeerId> members = new ArrayList<>(voters);
    members.addAll(learners);
    return members;
  }

  /** Returns this membership with {@code peer} as a new learner. */
  public Membership withLearner(PeerId peer) {
    List<PeerId> more = new ArrayList<>(learners);
    more.add(peer);
    return new Membership(voters, more);
  }

  /** Returns this membership with {@code peer} as a voter and not as a learner. */
  public Membership withVoter(PeerId peer) {
    List<PeerId> more = new ArrayList<>(voters);
    more.add(peer);
    return new Membership(more, minus(learners, peer));
  }

  /** Returns this membership without {@code peer}. */
  public Membership without(PeerId peer) {
    return new Membership(minus(voters, peer), minus(learners, peer));
  }

  /**
   * Returns the membership that applies after an operator has declared {@code lost} peers gone for
   * good.
   *
   * <p>If the remaining voters are a majority, the membership is unchanged, because these voters
   * can remove the lost peers by an ordinary change. Otherwise the lost peers are dropped from the
   * membership at once. If no voter remains, the result is {@link #NONE}, because a learner may
   * lack committed entries.
   */
  public Membership afterLossOf(Collection<PeerId> lost) {
    List<PeerId> left = voters.stream().filter(voter -> !lost.contains(voter)).toList();
    List<PeerId> learning = learners.stream().filter(peer -> !lost.contains(peer)).toList();
    if (voters.isEmpty() || isMajority(left.size())) {
      return this;
    }
    return left.isEmpty() ? NONE : new Membership(left, learning, incarnations);
  }

  private static List<PeerId> minus(List<PeerId> peers, PeerId peer) {
    return peers.stream().filter(other -> !other.equals(peer)).toList();
  }

  /** Returns whether {@code present} voters are enough to elect a leader and commit entries. */
  public boolean isMajority(int present) {
    return !voters.isEmpty() && Quorum.isMajority(present, voters.size());
  }

  /** Writes the membership as it is on disk and on the wire. */
  public void writeTo(BinaryWriter out) {
    out.u8(FORMAT);
    for (List<PeerId> peers : List.of(voters, learners)) {
      out.i32(peers.size());
      peers.forEach(peer -> out.text(peer.value()));
    }
    voters.forEach(voter -> out.i64(incarnationOf(voter)));
  }

  /**
   * Reads a membership.
   *
   * @throws IllegalArgumentException if the membership is invalid or was written by a newer version
   */
  public static Membership readFrom(BinaryReader in) {
    int format = in.u8();
    if (format != FORMAT) {
      throw new IllegalArgumentException(
          "the membership has format %s, and this version reads %s; run the newer version"
              .formatted(format, FORMAT));
    }
    List<PeerId> voters = readPeers(in);
    List<PeerId> learners = readPeers(in);
    SortedMap<PeerId, Long> incarnations = new TreeMap<>();
    voters.forEach(voter -> incarnations.put(voter, in.i64()));
    return new Membership(voters, learners, incarnations);
  }

  /** Returns the payload of an {@link EntryType#CONFIGURATION} entry. */
  public Bytes toBytes() {
    BinaryWriter out = new BinaryWriter(EXPECTED_BYTES);
    writeTo(out);
    return out.done();
  }

  /**
   * Reads what {@link #toBytes} returned.
   *
   * @throws IllegalArgumentException if the bytes are not a membership
   */
  public static Membership fromBytes(Bytes bytes) {
    try {
      BinaryReader in = new BinaryReader(bytes);
      Membership read = readFrom(in);
      in.end();
      return read;
    } catch (BinaryReader.MalformedException e) {
      throw new IllegalArgumentException("the bytes are not a membership: " + e.getMessage(), e);
    }
  }

  private static List<PeerId> readPeers(BinaryReader in) {
    int count = in.count();
    List<PeerId> peers = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      peers.add(new PeerId(in.text()));
    }
    return peers;
  }
}
