package dev.mesh.client.operator;

import java.util.List;
import java.util.Optional;

/**
 * The quotas of a team, and the space that counts against them. A quota of 0 bounds nothing.
 *
 * @param spaceBytes the bound of {@code openBytes}, and also that of {@code endedBytes}
 */
public record Quota(
    String team, long spaceBytes, int requestsPerSecond, long openBytes, long endedBytes) {
  /** The teams in alphabetical order. */
  public record Listed(List<Quota> quotas) {}

  /** The request for a change. An absent quota stays as it is. */
  public record Request(Optional<Long> spaceBytes, Optional<Integer> requestsPerSecond) {}
}
