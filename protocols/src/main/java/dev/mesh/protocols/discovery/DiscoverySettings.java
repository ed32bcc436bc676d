package dev.mesh.protocols.discovery;

import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.List;

/**
 * How a peer finds the others.
 *
 * @param meshName the name of the mesh, which must be the same at all its peers
 * @param seeds host:port of the first contacts
 * @param members host:port of the members of an application's cluster when this peer has joined it.
 *     They are greeted only while this peer is unsettled
 * @param contactTimeoutMillis silence after which a contact counts as unreachable; at least {@value
 *     #TICKS}
 * @param isFollower whether this peer only follows a cluster that an application manages
 */
public record DiscoverySettings(
    String meshName,
    List<String> seeds,
    List<String> members,
    long contactTimeoutMillis,
    boolean isFollower) {
  /** How many contacts a peer greets at each tick, once its cluster has a majority. */
  static final int FANOUT = 3;

  /** How long an attempt to enter the cluster may take before the peer tries again. */
  static final long JOIN_RETRY_MILLIS = 5_000;

  /** The number of ticks in a contact time-out. */
  private static final int TICKS = 6;

  /** How many contact time-outs pass between two ticks of a quiet peer. */
  private static final int QUIET_TIMEOUTS = 5;

  /** The most contact time-outs between two hellos to a seed at which no peer runs. */
  private static final int VACANT_SEED_TIMEOUTS = 200;

  public DiscoverySettings {
    seeds = List.copyOf(seeds);
    members = List.copyOf(members);
    if (contactTimeoutMillis < TICKS) {
      throw new IllegalArgumentException(
          "contact time-out of %d ms: use at least %d ms".formatted(contactTimeoutMillis, TICKS));
    }
  }

  /** Creates the settings of a peer that is no follower. */
  public DiscoverySettings(String meshName, List<String> seeds, long contactTimeoutMillis) {
    this(meshName, seeds, List.of(), contactTimeoutMillis, false);
  }

  /** Returns the pauses between a settled peer's hellos to the seeds at which no peer runs. */
  Backoff vacantSeedPauses() {
    Duration timeout = Duration.ofMillis(contactTimeoutMillis);
    return new Backoff(timeout, timeout.multipliedBy(VACANT_SEED_TIMEOUTS));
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
