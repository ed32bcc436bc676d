package dev.mesh.cli.node;

import com.typesafe.config.Config;
import dev.mesh.peer.settings.StopSettings;
import dev.mesh.served.Hooks;
import java.time.Duration;

/**
 * How the process of a peer starts and ends: {@code mesh.node} and {@code mesh.hooks} in {@code
 * reference.conf}.
 */
record NodeSettings(StopSettings stop, Hooks hooks) {
  static NodeSettings of(Config root) {
    return new NodeSettings(StopSettings.of(root), Hooks.of(root));
  }

  /**
   * Returns the maximum extra time that a stop needs to run the {@code beforeStop} hook, to finish
   * the running tasks and to leave the mesh.
   */
  Duration stopDelay() {
    return stop.maxDelay().plus(hooks.stopDelay());
  }
}
