package dev.mesh.client.worker;

import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.telemetry.RunCounts;
import dev.mesh.task.telemetry.TaskSpans;
import io.opentelemetry.api.OpenTelemetry;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The places where workers record their runs.
 *
 * @param telemetry that of the application, for a JVM that has no global one
 */
record Instruments(Supplier<Optional<OpenTelemetry>> telemetry, RunCounts counts) {
  Instruments(Supplier<Optional<OpenTelemetry>> telemetry) {
    this(telemetry, new RunCounts());
  }

  /**
   * A claim does not tell when its task began to wait, so the wait gets no span. A program of 0.4
   * records its own spans.
   */
  TaskSpans startSpans(RunInput task) {
    return ProcessCompat.isRelease04()
        ? TaskSpans.NONE
        : TaskSpans.start(task.id(), task.kind(), task.attempt(), task.metadata(), telemetry);
  }
}
