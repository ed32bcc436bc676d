package dev.mesh.node;

import com.typesafe.config.Config;
import dev.mesh.persistence.CheckedConfig;
import dev.mesh.server.Hooks;
import java.time.Duration;

/**
 * How the process of a peer starts and ends: {@code mesh.node} and {@code mesh.hooks} in {@code
 * reference.conf}.
 */
record NodeSettings(boolean leaveOnStop, Duration leaveTimeout, Hooks hooks) {
  static NodeSettings of(Config root) {
    CheckedConfig node = CheckedConfig.section(root, "mesh.node");
    return new NodeSettings(
        node.config().getBoolean("leave-on-stop"),
        node.duration("leave-timeout", Duration.ofMillis(100), Duration.ofHours(1)),
        Hooks.of(root));
  }

  /**
   * Returns the maximum extra time that a stop needs to run the {@code beforeStop} hook and to
   * leave the mesh.
   */
  Duration stopDelay() {
    return (leaveOnStop ? leaveTimeout : Duration.ZERO).plus(hooks.stopDelay());
  }
}
