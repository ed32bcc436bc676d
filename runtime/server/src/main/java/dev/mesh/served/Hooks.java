package dev.mesh.served;

import com.typesafe.config.Config;
import java.time.Duration;

/** The operator's commands: {@code mesh.hooks} in {@code reference.conf}. */
public record Hooks(Hook afterStart, Hook beforeStop, Hook beforeJob, Hook afterJob) {
  public static Hooks of(Config root) {
    return new Hooks(
        Hook.of(root, "after-start"),
        Hook.of(root, "before-stop"),
        Hook.of(root, "before-job"),
        Hook.of(root, "after-job"));
  }

  /** Returns the maximum extra time that a stop needs to run the {@code beforeStop} hook. */
  public Duration stopDelay() {
    return beforeStop.isSet()
        ? beforeStop.timeout().plus(MetricRecorder.LAST_REPORT_TIMEOUT)
        : Duration.ZERO;
  }
}
