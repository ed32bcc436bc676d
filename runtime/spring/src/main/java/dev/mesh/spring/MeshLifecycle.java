package dev.mesh.spring;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.MeshBuilder;
import dev.mesh.events.PeerMode;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ValueMapper;
import dev.mesh.libraries.Libraries;
import dev.mesh.peer.TracingSetup;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.schedule.Schedule;
import io.opentelemetry.api.OpenTelemetry;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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
import org.springframework.context.SmartLifecycle;

/** Owns the peer. The peer takes tasks once all beans exist, and stops before any is closed. */
final class MeshLifecycle implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(MeshLifecycle.class);
  private static final int SCHEDULE_ATTEMPTS = 100;

  private final ConfigurableApplicationContext context;
  private final ActorSystem<?> system;
  private final CompletableFuture<Void> guardianStopped = new CompletableFuture<>();
  final Mesh mesh;
  private volatile boolean isRunning;
  private volatile String whyBroken = "";
  private volatile boolean hasLeft;
  private volatile OpenTelemetry telemetry = OpenTelemetry.noop();

  MeshLifecycle(ConfigurableApplicationContext context) {
    this.context = context;
    Libraries.checkPeer(); // Pekko would fail first, without naming the version
    context.getBeanProvider(ValueMapper.class).ifAvailable(MeshJson::use);
    TransactionWarning.detectWith(Transactions::isOpen);
    TemporaryMesh temporary = context.getBeanProvider(TemporaryMesh.class).getIfAvailable();
    Config config =
        temporary == null
            ? MeshProperties.toConfig(context.getEnvironment(), context.getClassLoader())
            : temporary.toConfig(context.getEnvironment(), context.getClassLoader());
    ActorSystemSetup setup =
        ActorSystemSetup.create(BootstrapSetup.create(config), new TracingSetup(() -> telemetry));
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
  public void start() {
    isRunning = true;
    context.getBeanProvider(OpenTelemetry.class).ifUnique(it -> telemetry = it);
    HandlerMethod.register(context.getBeanFactory(), mesh.tasks())
        .forEach(schedule -> mesh.ready().thenRun(() -> put(schedule, SCHEDULE_ATTEMPTS)));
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

  private void put(Schedule schedule, int attempts) {
    CompletableFuture.completedStage(schedule)
        .thenCompose(mesh.schedules()::put)
        .whenComplete(
            (next, failure) -> {
              if (failure != null && isRunning && attempts > 1) {
                LOG.warn("Storing the schedule {} again: {}", schedule.name(), failure.toString());
                CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS)
                    .execute(() -> put(schedule, attempts - 1));
              } else if (failure != null) {
                onBroken("the schedule %s cannot be stored".formatted(schedule.name()));
              }
            });
  }

  private void onBroken(Object reason) {
    if (isRunning) {
      whyBroken = reason.toString();
      LOG.error("The peer {} cannot go on; restart the application: {}", mesh.self(), whyBroken);
      AvailabilityChangeEvent.publish(context, LivenessState.BROKEN);
    }
  }

  String status() {
    boolean isUp = isRunning && !hasLeft && mesh.mode() == PeerMode.NORMAL;
    return !whyBroken.isEmpty() ? "DOWN" : isUp ? "UP" : "OUT_OF_SERVICE";
  }

  Map<String, String> details() {
    return whyBroken.isEmpty()
        ? Map.of("peer", mesh.self().value(), "mode", mesh.mode().text())
        : Map.of("peer", mesh.self().value(), "reason", whyBroken);
  }

  /** Stops after the web server and message listeners, and before executors and connections. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 4096;
  }

  /** Keeps the tests of Spring 7 from stopping a cached context: a peer cannot start again. */
  public boolean isPauseable() {
    return false;
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  @Override
  public void stop() {
    isRunning = false;
    MeshBuilder.stop(system);
  }
}
