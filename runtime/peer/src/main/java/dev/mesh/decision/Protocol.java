package dev.mesh.decision;

import dev.mesh.protocols.decision.ByzantineDecisionTable;
import dev.mesh.protocols.decision.VoteBounds;
import java.time.Duration;
import java.util.Locale;

/** The way in which peers agree on the votes of a decision. */
public enum Protocol {
  /**
   * A Raft group orders the votes. It needs a majority, and the outcome is the same at every peer.
   */
  RAFT(VoteBounds.LONGEST_VOTE),

  /**
   * A pBFT group orders the votes, and each voter signs its own vote. The outcome is the same at
   * all correct peers, even if f of the 3f + 1 replicas lie. Voters are names from the trust list.
   */
  PBFT(VoteBounds.LONGEST_VOTE),

  /**
   * Votes spread as rumours, and each peer counts them. This needs neither a leader nor a majority.
   * If votes reach a peer too late, the decision may be expired there but decided at other peers.
   */
  GOSSIP(Duration.ofHours(1));

  /**
   * The id prefix of decisions that use gossip. The prefix lets a peer find such a decision without
   * asking a majority.
   */
  public static final String GOSSIP_PREFIX = "gossip-";

  private final Duration longestVote;

  Protocol(Duration longestVote) {
    this.longestVote = longestVote;
  }

  /** Returns the longest time from a proposal to its deadline. */
  public Duration longestVote() {
    return longestVote;
  }

  /** Returns the protocol of the decision with this id. */
  public static Protocol of(String id) {
    if (id.startsWith(ByzantineDecisionTable.ID_PREFIX)) {
      return PBFT;
    }
    return id.startsWith(GOSSIP_PREFIX) ? GOSSIP : RAFT;
  }

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
