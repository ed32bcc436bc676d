package dev.mesh.protocols.tasks.data;

/**
 * A team, with the space that counts against its quota.
 *
 * @param openBytes the tasks that cannot be dropped: those that are open, stuck, or block a key
 * @param endedBytes the other failed tasks, and the archived ones
 */
public record TeamUse(Team team, long openBytes, long endedBytes) {
  /** Adds the same team's use of another ledger. */
  public TeamUse plus(TeamUse other) {
    return new TeamUse(
        team.mergedWith(other.team), openBytes + other.openBytes, endedBytes + other.endedBytes);
  }
}
