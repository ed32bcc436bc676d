package dev.mesh.client.worker;

import dev.mesh.client.RemoteMesh;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.telemetry.RunCounts;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Workflows;
import io.opentelemetry.api.OpenTelemetry;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The workers behind one {@link Workflows}. As at a peer, each typed kind has slots of its own, and
 * all other kinds share theirs. Thread-safe.
 *
 * <p>The typed kinds have their {@link SharedParts} in common. The other kinds stay apart, because
 * each new one replaces their claim, which retires its session.
 */
@API(status = API.Status.INTERNAL)
public final class RemoteWorkers implements HandlerRegistry {
  private record OfKind(RemoteWorker worker, int concurrency) {}

  private final RemoteMesh mesh;
  private final WorkerOptions options;
  private final HandlerThreads threads;
  private final Instruments instruments;
  private final String instance = RemoteWorker.newInstance();
  private final Map<String, OfKind> typed = new ConcurrentHashMap<>();
  private volatile Optional<RemoteWorker> shared = Optional.empty();
  private volatile boolean isClosed;
  private Optional<SharedParts> typedParts = Optional.empty();

  /**
   * @param telemetry that of the application, for a JVM that has no global one
   * @throws IllegalArgumentException if this JVM has no such threads
   */
  public RemoteWorkers(
      RemoteMesh mesh,
      WorkerOptions options,
      HandlerThreads threads,
      Supplier<Optional<OpenTelemetry>> telemetry) {
    this.mesh = mesh;
    this.options = options;
    this.threads = Objects.requireNonNull(threads, "threads");
    this.instruments = new Instruments(telemetry);
  }

  /** Creates the workflows whose handlers run at these workers. */
  public Workflows workflows() {
    return RemoteDoor.of(mesh, this).workflows();
  }

  @Override
  public synchronized void handle(String kind, TaskHandler handler) {
    if (isClosed) {
      throw new IllegalStateException(
          "these workflows are closed, and cannot handle '%s'; create others".formatted(kind));
    }
    // A worker cannot give a kind up, so a kind of the shared worker stays there.
    boolean isShared = shared.filter(it -> it.handles(kind)).isPresent();
    RemoteWorker worker =
        !isShared && handler instanceof KindHandler<?, ?> it
            ? ownWorker(kind, it.kind().concurrency())
            : sharedWorker(kind);
    worker.handle(kind, handler);
  }

  private RemoteWorker ownWorker(String kind, int concurrency) {
    if (typed.containsKey(kind) && typed.get(kind).concurrency() != concurrency) {
      typed.remove(kind).worker().close();
    }
    return typed
        .computeIfAbsent(kind, any -> new OfKind(newWorker(typedParts(), concurrency), concurrency))
        .worker();
  }

  private RemoteWorker sharedWorker(String kind) {
    Optional.ofNullable(typed.remove(kind)).ifPresent(it -> it.worker().close());
    shared = shared.or(() -> Optional.of(newWorker(newParts(), options.concurrency())));
    return shared.orElseThrow();
  }

  private SharedParts typedParts() {
    typedParts = typedParts.filter(SharedParts::isOpen).or(() -> Optional.of(newParts()));
    return typedParts.orElseThrow();
  }

  private SharedParts newParts() {
    return new SharedParts(mesh, options, instance);
  }

  private RemoteWorker newWorker(SharedParts parts, int concurrency) {

    return new RemoteWorker(parts, concurrency, threads, instruments);
  }

  private Stream<RemoteWorker> all() {
    return Stream.concat(shared.stream(), typed.values().stream().map(OfKind::worker));
  }

  public RunCounts counts() {
    return instruments.counts();
  }

  /** Returns why the mesh denies claims to the token or the name of these workers. */
  public Optional<String> denial() {
    return all().flatMap(it -> it.denial().stream()).findFirst();
  }

  /**
   * Closes all workers at once, so that they share one grace time. Meanwhile, their handlers can
   * still wait for other tasks through the workflows.
   */
  public synchronized void drain(Duration grace) {
    all().forEach(RemoteWorker::closeSlots); // or each close would cost the rest a new session
    CompletableFuture.allOf(
            all()
                .map(it ->
                    CompletableFuture.runAsync(
                        () -> it.close(grace),
                        work -> new Thread(work, "mesh-worker-close").start()))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  /** Ends the waits of the workflows, and closes all workers. */
  synchronized void close() {
    isClosed = true;
    drain(RemoteWorker.DEFAULT_GRACE);
  }

  boolean isClosed() {
    return isClosed;
  }
}
