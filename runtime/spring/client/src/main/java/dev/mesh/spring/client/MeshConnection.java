package dev.mesh.spring.client;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkers;
import dev.mesh.spring.DeclaredSchedule;
import dev.mesh.spring.MeshLifecycle;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.telemetry.RunCounts;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Workflows;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.context.ConfigurableApplicationContext;

/** Owns the client and the workers of an application. It never changes Spring's liveness. */
final class MeshConnection extends MeshLifecycle {
  final RemoteMesh mesh;
  private final ClientProperties properties;
  private final RemoteWorkers workers;
  private final Workflows workflows;
  private final MeshProbe probe;

  MeshConnection(ConfigurableApplicationContext context, ClientProperties properties) {
    super(context);
    this.properties = properties;
    this.mesh = new RemoteMesh(properties.client());
    this.workers =
        new RemoteWorkers(mesh, properties.worker(), properties.threads(), this::telemetry);
    this.workflows = workers.workflows();
    this.probe = new MeshProbe(mesh.client());
  }

  @Override
  protected Workflows workflows() {
    return workflows;
  }

  @Override
  protected HandlerRegistry handlers() {
    return (kind, handler) -> {
      boolean needsSticky = properties.isCancelSticky() && !(handler instanceof KindHandler);
      (needsSticky ? workers.stickyCancel() : workers).handle(kind, handler);
    };
  }

  @Override
  protected RunCounts counts() {
    return workers.counts();
  }

  @Override
  protected void begin(List<DeclaredSchedule> schedules) {
    probe.start(schedules);
  }

  @Override
  protected void end() {
    probe.stop();
    workers.drain(properties.grace());
    workflows.close();
  }

  private Optional<MeshProbe.Problem> problem() {
    return isRunning()
        ? probe.problem().or(() -> workers.denial().map(it -> new MeshProbe.Problem(it, true)))
        : Optional.of(new MeshProbe.Problem("the application is starting or stopping", false));
  }

  boolean holdsTrafficBack() {
    return properties.isReadinessTied() && problem().isPresent();
  }

  @Override
  protected String status() {
    return problem().map(it -> it.isRefusal() ? "DOWN" : "OUT_OF_SERVICE").orElse("UP");
  }

  @Override
  protected Map<String, String> details() {
    return problem().map(it -> Map.of("reason", it.reason())).orElse(Map.of());
  }
}
