package dev.mesh.client.worker;

import dev.mesh.client.RemoteMesh;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.HandlerThreads;
import dev.mesh.task.Task;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.usercode.WorkerThreads;
import dev.mesh.workflow.HandledKinds;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs untyped handlers, with all their durable steps, in a program outside the mesh. For workflows
 * and jobs, use {@link RemoteWorkflows}.
 *
 * <pre>{@code
 * RemoteWorker worker = RemoteWorker.of(RemoteMesh.at("http://127.0.0.1:7070"));
 * worker.handle("greet", String.class,
 *     input -> CompletableFuture.completedStage("hello " + input.payload()));
 * Runtime.getRuntime().addShutdownHook(new Thread(worker::close));
 * }</pre>
 *
 * <p>The worker claims tasks from its first handler on, and keeps the JVM alive until it is closed.
 * While no peer answers, it logs a warning and tries again. Thread-safe.
 */
public final class RemoteWorker implements HandlerRegistry, AutoCloseable {
  // Claims gets the tasks, Slots counts them, and Sessions holds them. RemoteRun sends steps and
  // results, mostly through Reports. Supervisor stops the runs that are no longer wanted.
  // The workers of typed kinds have SharedParts in common, among them the claim of IdleKinds.

  /** After this time without an answer, a request goes to the next peer. */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  static final Duration DEFAULT_GRACE = Duration.ofSeconds(20);

  /** How long stopped handlers get to return, and to run their {@code finally} blocks. */
  private static final Duration STOP_TIME = Duration.ofMillis(500);

  private final Slots slots;
  private final SharedParts shared;
  private final Claims claims;

  /** Has as many threads as {@link Slots} and the limit of parallel steps allow. */
  private final ExecutorService pool;

  /** Creates a worker. If others have the same parts, it must handle only one kind. */
  RemoteWorker(
      SharedParts shared, int concurrency, HandlerThreads threads, Instruments instruments) {
    this.pool = numbered(threads, "mesh-worker-").newExecutor();
    this.slots = new Slots(concurrency);
    this.shared = shared;
    this.claims = new Claims(shared, slots, pool, instruments);
    shared.add(claims);
  }

  /** Creates a worker with {@link WorkerOptions#DEFAULT}. */
  public static RemoteWorker of(RemoteMesh mesh) {
    return of(mesh, WorkerOptions.DEFAULT);
  }

  public static RemoteWorker of(RemoteMesh mesh, WorkerOptions options) {
    return of(mesh, options, HandlerThreads.PLATFORM);
  }

  /**
   * Creates a worker whose handlers and steps run on the given kind of thread.
   *
   * @throws IllegalArgumentException if this JVM has no such threads
   */
  public static RemoteWorker of(RemoteMesh mesh, WorkerOptions options, HandlerThreads threads) {
    return new RemoteWorker(
        new SharedParts(mesh, options, newInstance()),
        options.concurrency(),
        threads,
        new Instruments(Optional::empty));
  }

  /** Returns what tells a program from others of its name. */
  static String newInstance() {
    return UUID.randomUUID().toString().substring(0, 8);
  }

  static ThreadFactory daemons(String prefix) {
    return numbered(HandlerThreads.PLATFORM, prefix);
  }

  private static WorkerThreads numbered(HandlerThreads kind, String prefix) {
    AtomicInteger count = new AtomicInteger();
    return new WorkerThreads(kind, () -> prefix + count.incrementAndGet());
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if the worker is closed
   */
  @Override
  public void handle(String kind, TaskHandler handler) {
    if (slots.isClosed()) {
      throw new IllegalStateException(
          "the worker is closed, and cannot handle '%s'; create another one".formatted(kind));
    }
    HandledKinds.add(Task.checkKind(kind), handler);
    claims.handle(kind, handler);
  }

  boolean handles(String kind) {
    return claims.handles(kind);
  }

  /** Returns why the mesh has denied the latest claim to this worker's token or name. */
  Optional<String> denial() {
    return claims.denial();
  }

  /** Begins no further claim. */
  void closeSlots() {
    slots.close();
  }

  /** Closes the worker with a grace time of 20 s. */
  @Override
  public void close() {
    close(DEFAULT_GRACE);
  }

  /**
   * Claims no more tasks, and lets the running handlers finish for up to {@code grace}. An exact
   * run only finishes its working steps, and gives its task back. The worker then interrupts the
   * rest and gives their tasks back, which uses up none of their retries. An interrupt of the
   * calling thread ends the grace time.
   */
  public synchronized void close(Duration grace) {
    if (pool.isShutdown()) {
      return;
    }
    boolean wasInterrupted =
        !completes(() -> claims.stop(STOP_TIME)) || !completes(() -> slots.awaitReports(grace));
    slots.alive().forEach(RemoteRun::stop);
    wasInterrupted |= !completes(() -> slots.awaitReports(STOP_TIME));
    slots.alive().forEach(RemoteRun::abandon);
    wasInterrupted |= !completes(() -> slots.awaitReports(ANSWER_TIMEOUT));
    shared.remove(claims);
    pool.shutdown();
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private interface Wait {
    void run() throws InterruptedException;
  }

  /** Returns false if the wait was interrupted. */
  private static boolean completes(Wait wait) {
    try {
      wait.run();
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }
}
