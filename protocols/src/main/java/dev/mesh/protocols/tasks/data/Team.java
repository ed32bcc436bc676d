package dev.mesh.protocols.tasks.data;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * A team that a token has named, with its quotas. A quota of 0 bounds nothing.
 *
 * @param spaceBytes the space in all ledgers for its open tasks, and again for its ended ones
 * @param requestsPerSecond a bound that the ledger only stores, for the HTTP servers
 */
public record Team(String name, long spaceBytes, int requestsPerSecond) {
  /** In a change, this value leaves a quota as it is. */
  public static final int UNCHANGED = -1;

  /** The most teams that a ledger tells apart. */
  public static final int MAX = 2_000;

  /** Returns the change that only makes a team known. */
  public static Team named(String name) {
    return new Team(name, UNCHANGED, UNCHANGED);
  }

  public Team changedBy(Team change) {
    return new Team(
        name,
        change.spaceBytes < 0 ? spaceBytes : change.spaceBytes,
        change.requestsPerSecond < 0 ? requestsPerSecond : change.requestsPerSecond);
  }

  /** Returns the larger of each quota, for ledgers that differ after an interrupted change. */
  public Team mergedWith(Team other) {
    return new Team(
        name,
        Math.max(spaceBytes, other.spaceBytes),
        Math.max(requestsPerSecond, other.requestsPerSecond));
  }

  public void writeTo(BinaryWriter out) {
    out.text(name).i64(spaceBytes).i32(requestsPerSecond);
  }

  public static Team readFrom(BinaryReader in) {
    return new Team(in.text(), in.i64(), in.i32());
  }
}
