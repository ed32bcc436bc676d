package dev.mesh.node;

import com.typesafe.config.Config;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.actor.LightArrayRevolverScheduler;
import org.apache.pekko.event.LoggingAdapter;

/**
 * Pekko's own scheduler, under the name that the settings of 0.2 have.
 *
 * @deprecated remove the setting {@code pekko.scheduler.implementation}
 */
@Deprecated
public final class TicklessScheduler extends LightArrayRevolverScheduler {
  public TicklessScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    super(config, log, threads);
  }
}
