package dev.mesh.protocols.majority;

import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import java.time.Duration;

/**
 * The timing settings that an operator can choose.
 *
 * @param readOnlyAfterMillis how long a peer without the majority may go on writing
 * @param clusterPauseMillis silence after which Pekko's own failure detector reports a member as
 *     unreachable
 */
record Profile(HeartbeatSettings heartbeat, long readOnlyAfterMillis, long clusterPauseMillis) {

  /** The settings of {@code reference.conf} and {@code mesh-node.conf}. */
  static final Profile DEFAULT = new Profile(heartbeat(3_000, 10_000), 1_000, 4_000);

  /** The settings of {@code config/fast.conf}. */
  static final Profile FAST = new Profile(heartbeat(500, 2_000), 300, 2_000);

  private static HeartbeatSettings heartbeat(long intervalMillis, long timeoutMillis) {
    return new HeartbeatSettings(
        Duration.ofMillis(intervalMillis), Duration.ofMillis(timeoutMillis));
  }

  long timeoutMillis() {
    return heartbeat.timeout().toMillis();
  }
}
