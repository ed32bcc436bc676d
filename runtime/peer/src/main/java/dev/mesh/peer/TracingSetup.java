package dev.mesh.peer;

import io.opentelemetry.api.OpenTelemetry;
import java.util.function.Supplier;
import org.apache.pekko.actor.setup.Setup;

/** Gives a peer the OpenTelemetry of its application, for a JVM that has no global one. */
public final class TracingSetup extends Setup {
  final Supplier<OpenTelemetry> telemetry;

  public TracingSetup(Supplier<OpenTelemetry> telemetry) {
    this.telemetry = telemetry;
  }
}
