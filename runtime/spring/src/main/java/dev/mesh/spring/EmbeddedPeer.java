package dev.mesh.spring;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.MeshBuilder;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.events.PeerMode;
import dev.mesh.peer.TracingSetup;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.service.AttemptCounts;
import dev.mesh.task.telemetry.RunCounts;
import dev.mesh.workflow.Workflows;
import io.opentelemetry.api.OpenTelemetry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ConfigurableApplicationContext;

/** Owns the peer of an application. */
final class EmbeddedPeer extends MeshLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedPeer.class);
  private static final int SCHEDULE_ATTEMPTS = 100;

  private final ConfigurableApplicationContext context;
  private final ActorSystem<?> system;
  private final CompletableFuture<Void> guardianStopped = new CompletableFuture<>();
  final Mesh mesh;
  private volatile String whyBroken = "";
  private volatile boolean hasLeft;

  EmbeddedPeer(ConfigurableApplicationContext context) {
    super(context);
    this.context = context;
    TemporaryMesh temporary = context.getBeanProvider(TemporaryMesh.class).getIfAvailable();
    Config config =
        temporary == null
            ? MeshProperties.toConfig(context.getEnvironment(), context.getClassLoader())
            : MeshProperties.toTestConfig(
                temporary.folder(), context.getEnvironment(), context.getClassLoader());
    ActorSystemSetup setup =
        ActorSystemSetup.create(
            BootstrapSetup.create(config),
            new TracingSetup(() -> telemetry().orElse(OpenTelemetry.noop())));
    system = ActorSystem.create(guardian(), "mesh", setup);
    try {
      mesh = Mesh.get(system);
    } catch (RuntimeException e) {
      stop();
      if (e instanceof StoreException
          && Store.isInUse(Path.of(config.getString("mesh.data-dir")))) {
        throw new StoreException(
            e.getMessage() + ". In a test, @AutoConfigureTestMesh does that for each context", e);
      }
      throw e;
    }
  }

  /** The guardian stops first. After a fatal error, the actor system may never get to its end. */
  private Behavior<Void> guardian() {
    return Behaviors.receive(Void.class)
        .onSignal(
            PostStop.class,
            stop -> {
              guardianStopped.complete(null);
              return Behaviors.same();
            })
        .build();
  }

  @Override
  protected Workflows workflows() {
    return mesh.workflows();
  }

  @Override
  protected HandlerRegistry handlers() {
    return mesh.tasks();
  }

  @Override
  protected RunCounts counts() {
    return AttemptCounts.get(system).runs();
  }

  static void check(DeclaredSchedule declared) {
    if (declared instanceof DeclaredSchedule.On it) {
      checked(it.schedule());
    }
  }

  /** Converts a schedule to the peer's form, which checks its times. */
  private static Schedule checked(RemoteSchedule schedule) {
    return Schedule.of(schedule.name(), schedule.when(), schedule.task())
        .zone(schedule.zone())
        .overlap(Schedule.Overlap.valueOf(schedule.overlap().name()));
  }

  @Override
  protected void begin(List<DeclaredSchedule> schedules) {
    schedules.forEach(schedule -> mesh.ready().thenRun(() -> put(schedule, SCHEDULE_ATTEMPTS)));
    mesh.left().thenRun(() -> hasLeft = true);
    mesh.failed().thenAccept(this::onBroken);
    mesh.mustBeReplaced().thenAccept(this::onBroken);
    guardianStopped
        .minimalCompletionStage()
        .thenRun(() -> onBroken("its actor system has terminated"));
    if (system.settings().config().getList("mesh.seeds").isEmpty()) { // others may never come
      mesh.ready().toCompletableFuture().copy().completeOnTimeout(mesh, 1, TimeUnit.MINUTES).join();
    }
  }

  private CompletionStage<?> apply(DeclaredSchedule declared) {
    if (declared instanceof DeclaredSchedule.On it) {
      return mesh.schedules().put(checked(it.schedule()));
    } else if (declared instanceof DeclaredSchedule.Off) {
      return mesh.schedules().remove(declared.name());
    }
    DeclaredSchedule.Untouched untouched = (DeclaredSchedule.Untouched) declared;
    return CompletableFuture.completedStage(declared.name())
        .thenCompose(mesh.schedules()::status)
        .handle((stored, failure) -> {
          if (failure != null) {
            untouched.noteUnread(failure);
          } else if (stored.filter(it -> !it.paused()).isPresent()) {
            untouched.warnThatItRuns();
          }
          return null;
        });
  }

  private void put(DeclaredSchedule schedule, int attempts) {
    CompletableFuture.completedStage(schedule)
        .thenCompose(this::apply)
        .whenComplete((next, failure) -> {
          if (failure != null && isRunning() && attempts > 1) {
            LOG.warn("Storing the schedule {} again: {}", schedule.name(), failure.toString());
            CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS, Thread::startVirtualThread)
                .execute(() -> put(schedule, attempts - 1));
          } else if (failure != null) {
            onBroken("the schedule %s cannot be stored".formatted(schedule.name()));
          }
        });
  }

  private void onBroken(Object reason) {
    if (isRunning()) {
      whyBroken = reason.toString();
      LOG.error("The peer {} cannot go on; restart the application: {}", mesh.self(), whyBroken);
      AvailabilityChangeEvent.publish(context, LivenessState.BROKEN);
    }
  }

  @Override
  protected String status() {
    boolean isUp = isRunning() && !hasLeft && mesh.mode() == PeerMode.NORMAL;
    return !whyBroken.isEmpty() ? "DOWN" : isUp ? "UP" : "OUT_OF_SERVICE";
  }

  @Override
  protected Map<String, String> details() {
    return whyBroken.isEmpty()
        ? Map.of("peer", mesh.self().value(), "mode", mesh.mode().text())
        : Map.of("peer", mesh.self().value(), "reason", whyBroken);
  }

  @Override
  protected void end() {
    MeshBuilder.stop(system);
  }
}
