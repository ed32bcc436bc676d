package dev.mesh.protocols.decision;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.decision.DecisionAnswer.Refused;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * A motion with its votes. The outcome is reached as soon as it is certain, and never changes.
 * Later votes are still recorded until the deadline. Immutable.
 *
 * @param votes the votes cast so far, by voter; true means approval
 * @param decidedAtMillis when the outcome was reached; 0 while the decision is open
 * @param delivery what the mesh has done with an approved decision, as a text for people
 */
@API(status = API.Status.STABLE)
public record Decision(
    Motion motion,
    Map<String, Boolean> votes,
    Status status,
    long decidedAtMillis,
    Optional<String> delivery) {
  /** The state of a decision. The order of the constants is part of the binary form. */
  public enum Status {
    OPEN,
    APPROVED,
    /** So many voters have voted against the motion that the others cannot meet the threshold. */
    REJECTED,
    /**
     * The deadline came before the outcome was certain, a workflow has withdrawn its vote, or the
     * replicas of pBFT have changed ({@link Decision#wasEndedByReplicaChange}).
     */
    EXPIRED
  }

  public Decision {
    votes = Collections.unmodifiableMap(new TreeMap<>(votes));
  }

  static Decision open(Motion motion) {
    return new Decision(motion, Map.of(), Status.OPEN, 0, Optional.empty());
  }

  public String id() {
    return motion.id();
  }

  public boolean isOpen() {
    return status == Status.OPEN;
  }

  /** Returns whether the decision is open, and this voter may vote and has not done so. */
  public boolean awaitsVoteOf(String voter) {
    return isOpen() && motion.voters().contains(voter) && !votes.containsKey(voter);
  }

  /**
   * Returns whether the decision has yet to reach its handler after an approval, or the task that
   * has asked for it after any outcome.
   */
  public boolean needsDelivery() {
    boolean isDue = motion.task().isPresent() ? !isOpen() : status == Status.APPROVED;
    return isDue && motion.type().isPresent() && delivery.isEmpty();
  }

  /**
   * Returns whether the decision has expired because the replicas or keys of pBFT changed while it
   * was open. Its {@link #decidedAtMillis} is then its deadline, which may still lie ahead.
   */
  public boolean wasEndedByReplicaChange() {
    return status == Status.EXPIRED
        && id().startsWith(ByzantineDecisionTable.ID_PREFIX)
        && decidedAtMillis == motion.deadlineMillis();
  }

  private boolean isWithdrawn() {
    return motion.task().isPresent()
        && status == Status.EXPIRED
        && decidedAtMillis < motion.deadlineMillis();
  }

  /**
   * Returns why a vote does not count; empty if it counts, or if it repeats the voter's first vote.
   */
  Optional<Refused> refusal(String voter, boolean approves, long nowMillis) {
    if (!motion.voters().contains(voter)) {
      List<String> values =
          Stream.concat(Stream.of(voter, id()), motion.voters().stream()).toList();
      return Optional.of(new Refused(DecisionRefusal.NOT_AMONG_VOTERS, values));
    } else if (votes.getOrDefault(voter, approves) != approves) {
      DecisionRefusal code =
          approves ? DecisionRefusal.HAS_VOTED_AGAINST : DecisionRefusal.HAS_VOTED_FOR;
      return Optional.of(code.with(voter, id()));
    } else if (!votes.containsKey(voter) && isWithdrawn()) {
      return Optional.of(DecisionRefusal.WITHDRAWN.with(id(), motion.task().orElseThrow()));
    } else if (!votes.containsKey(voter)
        && (status == Status.EXPIRED || nowMillis >= motion.deadlineMillis())) {
      return Optional.of(DecisionRefusal.DEADLINE_PASSED.with(id(), motion.deadlineMillis()));
    }
    return Optional.empty();
  }

  /** Adds votes. Only the first vote of each voter counts. */
  Decision withVotes(Map<String, Boolean> more, long nowMillis) {
    Map<String, Boolean> all = new TreeMap<>(more);
    all.putAll(votes);
    Decision counted = new Decision(motion, all, status, decidedAtMillis, delivery);
    long approvals = all.values().stream().filter(approves -> approves).count();
    int missing = motion.voters().size() - all.size();
    if (motion.isCarriedBy(approvals)) {
      return counted.decided(Status.APPROVED, nowMillis);
    }
    return motion.isCarriedBy(approvals + missing)
        ? counted
        : counted.decided(Status.REJECTED, nowMillis);
  }

  /** Returns the decision with the given outcome. An existing outcome is not replaced. */
  Decision decided(Status outcome, long nowMillis) {
    return isOpen()
        ? new Decision(
            motion, votes, outcome, Math.max(nowMillis, motion.proposedAtMillis()), delivery)
        : this;
  }

  Decision delivered(String note) {
    return needsDelivery()
        ? new Decision(motion, votes, status, decidedAtMillis, Optional.of(note))
        : this;
  }

  @API(status = API.Status.INTERNAL)
  public void writeTo(BinaryWriter out) {
    motion.writeTo(out);
    writeVotes(motion, votes, out);
    out.constant(status).i64(decidedAtMillis).optionalText(delivery);
  }

  @API(status = API.Status.INTERNAL)
  public static Decision readFrom(BinaryReader in) {
    Motion motion = Motion.readFrom(in);
    return new Decision(
        motion, readVotes(motion, in), in.constant(Status.values()), in.i64(), in.optionalText());
  }

  /**
   * Writes two bytes for each voter, so that the binary form keeps its size when votes are added.
   */
  static void writeVotes(Motion motion, Map<String, Boolean> votes, BinaryWriter out) {
    motion
        .voters()
        .forEach(
            voter -> out.flag(votes.containsKey(voter)).flag(votes.getOrDefault(voter, false)));
  }

  static Map<String, Boolean> readVotes(Motion motion, BinaryReader in) {
    Map<String, Boolean> votes = new TreeMap<>();
    for (String voter : motion.voters()) {
      boolean hasVoted = in.flag();
      boolean approves = in.flag();
      if (hasVoted) {
        votes.put(voter, approves);
      }
    }
    return votes;
  }
}
