package dev.mesh.testing;

import static dev.mesh.testing.Patience.FACTOR;
import static dev.mesh.testing.Patience.SOON;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets the time-outs of Awaitility, Pekko and JUnit follow {@link Patience}. JUnit finds this
 * extension by itself. The unscaled time-outs of tests and probes are in the parent POM.
 */
public final class LongTimeouts implements BeforeAllCallback {
  /** Pekko's values are 3 to 20 s, and each can end a start on a busy machine. */
  private static final List<String> START_TIMEOUTS =
      List.of(
          "pekko.logger-startup-timeout",
          "pekko.actor.creation-timeout",
          "pekko.stream.materializer.creation-timeout",
          "pekko.remote.artery.bind.bind-timeout");

  public LongTimeouts() {
    Awaitility.setDefaultTimeout(SOON);
    START_TIMEOUTS.forEach(key -> System.setProperty(key, SOON.toMillis() + "ms"));
    System.setProperty("pekko.test.timefactor", String.valueOf(FACTOR));
    System.setProperty("pekko.actor.testkit.typed.timefactor", String.valueOf(FACTOR));
    ConfigFactory.invalidateCaches();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    context
        .getConfigurationParameter(Timeout.DEFAULT_TIMEOUT_PROPERTY_NAME)
        .ifPresent(LongTimeouts::scaleJunitTimeout);
  }

  /** Sets the two narrower defaults, because no system property overrides the POM's own key. */
  private static void scaleJunitTimeout(String unscaled) {
    long seconds = ConfigFactory.parseString("time = " + unscaled).getDuration("time").toSeconds();
    String scaled = Patience.scaledSecondsText((double) seconds);
    System.setProperty(Timeout.DEFAULT_TESTABLE_METHOD_TIMEOUT_PROPERTY_NAME, scaled);
    System.setProperty(Timeout.DEFAULT_LIFECYCLE_METHOD_TIMEOUT_PROPERTY_NAME, scaled);
  }
}
