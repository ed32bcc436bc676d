package dev.mesh.protocols.discovery;

import java.time.Duration;
import java.util.List;

/**
 * How a peer finds the others.
 *
 * @param meshName the name of the mesh, which must be the same at all its peers
 * @param seeds host:port of the first contacts
 * @param contactTimeoutMillis silence after which a contact counts as unreachable; at least {@value
 *     #TICKS}
 * @param isFollower whether this peer only follows a cluster that an application manages
 */
public record DiscoverySettings(
    String meshName, List<String> seeds, long contactTimeoutMillis, boolean isFollower) {
  /** How many contacts a peer greets at each tick, once its cluster has a majority. */
  static final int FANOUT = 3;

  /** How long an attempt to enter the cluster may take before the peer tries again. */
  static final long JOIN_RETRY_MILLIS = 5_000;

  /** The number of ticks in a contact time-out. */
  private static final int TICKS = 6;

  /** How many contact time-outs pass between two ticks of a quiet peer. */
  private static final int QUIET_TIMEOUTS = 5;

  public DiscoverySettings {
    seeds = List.copyOf(seeds);
    if (contactTimeoutMillis < TICKS) {
      throw new IllegalArgumentException(
          "contact time-out of %d ms: use at least %d ms".formatted(contactTimeoutMillis, TICKS));
    }
  }

  /** Creates the settings of a peer that is no follower. */
  public DiscoverySettings(String meshName, List<String> seeds, long contactTimeoutMillis) {
    this(meshName, seeds, contactTimeoutMillis, false);
  }

  /**
   * Returns how often {@link Discovery.Input.Tick} must come.
   *
   * @param quiet whether nothing is going on, see {@link Discovery#isQuiet}
   */
  public Duration tick(boolean quiet) {
    return Duration.ofMillis(
        quiet ? contactTimeoutMillis * QUIET_TIMEOUTS : contactTimeoutMillis / TICKS);
  }
}
