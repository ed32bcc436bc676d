package dev.mesh.client.operator;

import java.util.List;

/**
 * The trust list of pBFT and its changes, as one participant knows them.
 *
 * @param epoch how often the list has changed
 * @param role the participant's: replica, client, joining or retired
 * @param quorum how many replicas must approve a new list
 * @param settled whether no hand-over is open at the participant
 */
public record Trust(
    long epoch,
    List<String> replicas,
    List<String> clients,
    String role,
    int quorum,
    List<Proposal> proposals,
    List<Group> groups,
    boolean settled) {
  public static final String RETIRED = "retired";
  public static final String JOINING = "joining";

  /**
   * A list that replicas have approved, and that is not in force.
   *
   * @param groups the groups that the approving replicas run
   * @param ready the replicas of that list that are ready to take over; only a replica that has
   *     approved the list knows them
   */
  public record Proposal(
      String digest,
      List<String> lines,
      List<String> groups,
      List<String> approvedBy,
      List<String> ready,
      int readyNeeded) {}

  /** A pBFT group, with the epoch in which it runs at the participant. */
  public record Group(String name, long epoch) {}

  /** A trust list as the text of a file. */
  public record Listing(String list) {}

  /** The participant's line for a new list. */
  public record NextKey(String line) {}
}
