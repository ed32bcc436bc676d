package dev.mesh.groups.admin;

import dev.mesh.persistence.CheckedConfig;
import java.time.Duration;

/**
 * Settings of the {@link ReplicaBalancer}.
 *
 * @param interval how often the balancer looks for something to do
 * @param replaceAfter when a peer has been unreachable for this long, its replicas are copied to
 *     other peers
 * @param maxMoves the maximum number of groups that get a new replica at the same time
 * @param statusTimeout a group that has not sent its status within this time is skipped in this
 *     round. The time is long enough for a call to try a second replica, so that one silent replica
 *     does no harm
 * @param transferPause how long the balancer waits after a leadership transfer before it transfers
 *     the leadership of the same group again; a leader that must leave the group does not wait
 */
public record BalancerSettings(
    Duration interval,
    Duration replaceAfter,
    int maxMoves,
    Duration statusTimeout,
    Duration transferPause) {

  /** Reads and checks {@code mesh.replication}. */
  public static BalancerSettings of(CheckedConfig section) {
    return new BalancerSettings(
        Duration.ofSeconds(1),
        section.duration("replace-after", Duration.ofSeconds(1), Duration.ofDays(30)),
        section.integer("max-moves", 1, 1000),
        Duration.ofSeconds(3),
        Duration.ofSeconds(10));
  }
}
