package dev.mesh.pbft;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.SortedMap;

/**
 * The trust list in force and the progress of its change, as one participant sees them.
 *
 * @param quorum the number of equal approvals that a change needs
 * @param groups for each group, the latest epoch into which its hand-over has finished here
 * @param isSettled whether all groups are handed over here, and any retired key is erased
 */
public record TrustStatus(
    long epoch,
    List<PeerId> replicas,
    List<PeerId> clients,
    Role role,
    int quorum,
    List<Proposal> proposals,
    SortedMap<String, Long> groups,
    boolean isSettled) {

  /** The part that the list in force gives to a participant. */
  public enum Role {
    REPLICA,
    CLIENT,
    /** The participant waits for the approval of a list with its key. */
    JOINING,
    RETIRED
  }

  /**
   * A list that a replica has approved.
   *
   * @param digest a short digest of the lines and the groups
   * @param ready the new list's replicas that are ready; known only where the list is approved
   * @param readyNeeded the least number of ready replicas, among which must be all new ones
   */
  public record Proposal(
      String digest,
      List<String> lines,
      List<String> groups,
      List<PeerId> approvedBy,
      List<PeerId> ready,
      int readyNeeded) {}
}
