package dev.mesh.peer.settings;

import com.typesafe.config.Config;
import dev.mesh.persistence.CheckedConfig;
import java.time.Duration;

/** How a peer stops: the section {@code mesh.node} of {@code reference.conf}. */
public record StopSettings(Duration gracePeriod, boolean leaveOnStop, Duration leaveTimeout) {
  /**
   * Reads and checks the settings.
   *
   * @throws com.typesafe.config.ConfigException if a value is out of bounds
   */
  public static StopSettings of(Config root) {
    CheckedConfig node = CheckedConfig.section(root, "mesh.node");
    return new StopSettings(
        node.duration("grace-period", Duration.ZERO, Duration.ofHours(1)),
        node.config().getBoolean("leave-on-stop"),
        node.duration("leave-timeout", Duration.ofMillis(100), Duration.ofHours(1)));
  }

  /** Returns the longest time that the grace period and the leave take together. */
  public Duration maxDelay() {
    return leaveOnStop ? gracePeriod.plus(leaveTimeout) : gracePeriod;
  }
}
