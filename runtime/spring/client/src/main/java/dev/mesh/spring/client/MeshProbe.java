package dev.mesh.spring.client;

import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.operator.Health;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.spring.DeclaredSchedule;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * Asks regularly whether the application can use the mesh, so that no probe of Actuator waits for
 * the network. Stores the application's schedules as soon as the mesh takes them. Thread-safe.
 */
final class MeshProbe {
  private static final System.Logger LOG = System.getLogger(MeshProbe.class.getName());
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  /**
   * A reason why the application cannot use the mesh.
   *
   * @param isRefusal whether a peer has refused the token or a schedule, so that waiting is no use
   */
  record Problem(String reason, boolean isRefusal) {}

  private final RemoteMesh mesh;
  private final Queue<DeclaredSchedule> unstored = new ConcurrentLinkedQueue<>();
  private final ScheduledExecutorService timer;
  private volatile Optional<Problem> problem =
      Optional.of(new Problem("the mesh has not answered yet", false));

  MeshProbe(MeshClient client) {
    this.mesh = new RemoteMesh(client.withTimeouts(Duration.ZERO, ANSWER_TIMEOUT));
    CustomizableThreadFactory threads = new CustomizableThreadFactory("mesh-probe-");
    threads.setDaemon(true);
    this.timer = Executors.newSingleThreadScheduledExecutor(threads);
  }

  /**
   * Asks once on this thread, and from then on in the background.
   *
   * @throws IllegalStateException if a peer refuses the token or a schedule
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the checks end with their executor
  void start(List<DeclaredSchedule> schedules) {
    unstored.addAll(schedules);
    Optional<Problem> first = ask();
    if (first.filter(Problem::isRefusal).isPresent()) {
      throw new IllegalStateException(first.orElseThrow().reason());
    }
    note(first);
    long millis = INTERVAL.toMillis();
    timer.scheduleWithFixedDelay(() -> note(ask()), millis, millis, TimeUnit.MILLISECONDS);
  }

  private Optional<Problem> ask() {
    String subject = "the mesh of mesh.url, mesh.http.token and mesh.keys";
    try {
      checkWrites();
      for (DeclaredSchedule next; (next = unstored.peek()) != null; unstored.remove()) {
        subject = "the schedule '%s'".formatted(next.name());
        apply(next);
      }
      return Optional.empty();
    } catch (RuntimeException e) {
      // Only a peer gives a code. A proxy's refusal may pass.
      boolean isRefusal =
          e instanceof ClientException it
              && it.code().isPresent()
              && !it.isTemporary()
              && it.outcomeKnown();
      return Optional.of(
          new Problem("cannot use %s: %s".formatted(subject, e.getMessage()), isRefusal));
    }
  }

  private void apply(DeclaredSchedule declared) {
    if (declared instanceof DeclaredSchedule.On it) {
      mesh.schedules().put(it.schedule());
    } else if (declared instanceof DeclaredSchedule.Off) {
      mesh.schedules().remove(declared.name());
    } else {
      warnIfItRuns((DeclaredSchedule.Untouched) declared);
    }
  }

  private void warnIfItRuns(DeclaredSchedule.Untouched schedule) {
    try {
      if (mesh.schedules().status(schedule.name()).filter(it -> !it.paused()).isPresent()) {
        schedule.warnThatItRuns();
      }
    } catch (RuntimeException e) {
      schedule.noteUnread(e);
    }
  }

  /** Checks the token, and turns the client to a peer that takes writes. */
  private void checkWrites() {
    Health health = new RemoteOperator(mesh.client()).health().value();
    if (!health.status().equals(Health.OK)) {
      try {
        mesh.client().get("/v1/ready"); // fails only after it has asked all peers
      } catch (ClientException e) {
        throw new IllegalStateException(
            "no peer takes writes, and %s is %s".formatted(health.peer(), health.status()), e);
      }
    }
  }

  private void note(Optional<Problem> latest) {
    if (!latest.equals(problem) && !timer.isShutdown()) {
      latest.ifPresentOrElse(
          it -> LOG.log(Level.WARNING, "The application {0}", it.reason()),
          () -> LOG.log(Level.INFO, "The mesh is ready"));
      problem = latest;
    }
  }

  Optional<Problem> problem() {
    return problem;
  }

  void stop() {
    timer.shutdownNow();
  }
}
