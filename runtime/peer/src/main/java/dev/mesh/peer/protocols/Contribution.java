package dev.mesh.peer.protocols;

import dev.mesh.callbacks.Lane;
import dev.mesh.libraries.RepeatedWarnings;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The application's value for an aggregate. Gossip never waits for its supplier. Thread-safe. */
final class Contribution {
  private static final Logger LOG = LoggerFactory.getLogger(Contribution.class);

  private final String name;
  private final DoubleSupplier supplier;
  private final Lane lane = Lane.serial();
  private final AtomicBoolean isSampling = new AtomicBoolean();
  private final RepeatedWarnings warnings = new RepeatedWarnings();
  private volatile double latest = Double.NaN;

  Contribution(String name, DoubleSupplier supplier) {
    this.name = name;
    this.supplier = supplier;
  }

  /** Returns the latest value, or NaN, and asks the supplier for the next one. */
  double poll() {
    double value = latest;
    if (isSampling.compareAndSet(false, true)) {
      lane.execute(this::sample);
    }
    return value;
  }

  private void sample() {
    try {
      latest = supplier.getAsDouble();
    } catch (RuntimeException e) {
      latest = Double.NaN;
      warnings
          .admit("The application failed to return its value of '%s'".formatted(name))
          .ifPresent(line -> LOG.warn(line, e));
    } finally {
      isSampling.set(false);
    }
  }
}
