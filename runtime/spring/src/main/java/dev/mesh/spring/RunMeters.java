package dev.mesh.spring;

import dev.mesh.task.telemetry.RunCounts;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.ToDoubleFunction;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Counts the runs of this instance. Prometheus gets the names that a peer's server gives them. */
final class RunMeters implements MeterBinder, SmartInitializingSingleton {
  private final ObjectProvider<MeshLifecycle> mesh;

  /** Set late, because Spring creates its registry before most other beans. */
  private volatile RunCounts counts = new RunCounts();

  RunMeters(ObjectProvider<MeshLifecycle> mesh) {
    this.mesh = mesh;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    counter("mesh.attempts.succeeded", RunCounts::succeeded)
        .description("Runs of handlers at this instance that returned a result.")
        .register(registry);
    counter("mesh.attempts.failed", RunCounts::failed)
        .description("Runs of handlers at this instance that failed.")
        .register(registry);
    counter("mesh.attempts", it -> it.busyNanos() / 1e9)
        .baseUnit("seconds")
        .description("Time that ended runs of handlers have taken at this instance.")
        .register(registry);
  }

  private FunctionCounter.Builder<RunMeters> counter(
      String name, ToDoubleFunction<RunCounts> value) {
    return FunctionCounter.builder(name, this, it -> value.applyAsDouble(it.counts));
  }

  @Override
  public void afterSingletonsInstantiated() {
    counts = mesh.getObject().counts();
  }
}
