package dev.mesh.decision;

import dev.mesh.protocols.decision.VoteBounds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A question for voters. Immutable: each method returns a changed copy, or throws a {@link
 * DecisionException} for an invalid value.
 *
 * @param id the decision's id, which makes it safe to repeat the proposal; if empty, the mesh
 *     chooses an id. Must be empty for gossip and pBFT
 * @param type a name that selects the proposal's validator and, after approval, its handler
 * @param body any text, usually JSON
 * @param voters the ids of peers or the names of agents; if empty, all registered peers vote (with
 *     pBFT, all replicas)
 * @param threshold the share of the voters that must approve
 * @param deadline the time at which voting ends; if empty, voting lasts for {@link
 *     #DEFAULT_DURATION}
 */
public record Proposal(
    Optional<String> id,
    Optional<String> type,
    String body,
    List<String> voters,
    double threshold,
    Optional<Instant> deadline,
    Protocol protocol) {
  public static final double DEFAULT_THRESHOLD = 0.67;
  public static final Duration DEFAULT_DURATION = Duration.ofMinutes(5);
  public static final int MAX_VOTERS = VoteBounds.MAX_VOTERS;

  public Proposal {
    id.ifPresent(it -> checkName("id", it));
    type.ifPresent(it -> checkName("type", it));
    voters = List.copyOf(voters);
    VoteBounds.flawOfVoters(voters).ifPresent(Proposal::refuse);
    if (!(threshold > 0 && threshold <= 1)) {
      throw DecisionException.invalid(
          "the threshold %s is out of range; give more than 0 and at most 1".formatted(threshold));
    }
    if (id.isPresent() && (protocol != Protocol.RAFT || Protocol.of(id.get()) != Protocol.RAFT)) {
      throw DecisionException.invalid(
          "the mesh chooses the ids for gossip and pBFT, and reserves the prefixes 'gossip-' and 'pbft-'; leave out the id '%s'"
              .formatted(id.get()));
    }
  }

  /**
   * Returns a proposal on which all peers vote through Raft, with the default threshold and
   * deadline.
   */
  public static Proposal of(String body) {
    return new Proposal(
        Optional.empty(),
        Optional.empty(),
        body,
        List.of(),
        DEFAULT_THRESHOLD,
        Optional.empty(),
        Protocol.RAFT);
  }

  public Proposal id(String value) {
    return new Proposal(Optional.of(value), type, body, voters, threshold, deadline, protocol);
  }

  public Proposal type(String value) {
    return new Proposal(id, Optional.of(value), body, voters, threshold, deadline, protocol);
  }

  public Proposal voters(List<String> names) {
    return new Proposal(id, type, body, names, threshold, deadline, protocol);
  }

  public Proposal threshold(double share) {
    return new Proposal(id, type, body, voters, share, deadline, protocol);
  }

  public Proposal deadline(Instant time) {
    return new Proposal(id, type, body, voters, threshold, Optional.of(time), protocol);
  }

  public Proposal protocol(Protocol value) {
    return new Proposal(id, type, body, voters, threshold, deadline, value);
  }

  /**
   * Checks an id, a type or a voter's name. Returns {@code name} if it is valid, and throws
   * otherwise.
   */
  public static String checkName(String what, String name) {
    VoteBounds.flawOfName(what, name).ifPresent(Proposal::refuse);
    return name;
  }

  private static void refuse(String flaw) {
    throw DecisionException.invalid(flaw);
  }
}
