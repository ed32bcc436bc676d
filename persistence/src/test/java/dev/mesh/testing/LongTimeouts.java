package dev.mesh.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets tests wait up to one minute for each condition, because a busy machine can be ten times
 * slower. JUnit finds this extension by itself. The time-outs of test probes are in the parent POM.
 */
public final class LongTimeouts implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
  }
}
