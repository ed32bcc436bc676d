package dev.mesh.client.worker;

import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * What the workers of several typed kinds have in common: their name, their sessions, the claims of
 * the idle ones, and the threads of the regular checks. These end with the last worker.
 * Thread-safe.
 */
final class SharedParts {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());

  /** One for each check that waits for a peer, and one for the others. */
  private static final int CHECK_THREADS = 5;

  final MeshClient client;
  final WorkerOptions options;
  final String name;
  final String instance;
  final Sessions sessions;
  final Strays strays;

  /** Declares new kinds one after the other, on a thread that ends when it is idle. */
  final ExecutorService declarer =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          RemoteWorker.daemons("mesh-worker-kinds-"),
          new ThreadPoolExecutor.DiscardPolicy());

  private final Map<Claims, NestedWaits> workers = new ConcurrentHashMap<>();
  private final Map<Integer, IdleKinds> idleBySlots = new ConcurrentHashMap<>();
  private final ScheduledExecutorService checks =
      Executors.newScheduledThreadPool(CHECK_THREADS, RemoteWorker.daemons("mesh-worker-checks-"));

  SharedParts(RemoteMesh mesh, WorkerOptions options, String instance) {
    this.client =
        mesh.client().withTimeouts(Duration.ZERO, RemoteWorker.ANSWER_TIMEOUT).withReferences();
    this.options = options;
    this.name =
        options.name().orElse("worker-%s-%s".formatted(ProcessHandle.current().pid(), instance));
    this.instance = instance;
    this.sessions =
        new Sessions(client, name, options.sessionTimeout(), () -> runs(Slots::unreported));
    this.strays = new Strays(new RemoteMesh(client), name, sessions, () -> runs(Slots::unreported));
  }

  private List<RemoteRun> runs(Function<Slots, List<RemoteRun>> which) {
    return workers.keySet().stream().flatMap(it -> which.apply(it.slots).stream()).toList();
  }

  IdleKinds idleKinds(int slots) {
    return idleBySlots.computeIfAbsent(slots, any -> new IdleKinds(this, slots));
  }

  long countWorkersWith(int slots) {
    return workers.keySet().stream().filter(it -> it.slots.size() == slots).count();
  }

  synchronized void add(Claims worker) {
    if (workers.isEmpty()) {
      startChecks();
    }
    workers.put(worker, NestedWaits.open(client, worker.slots, worker));
  }

  /** Removes a closed worker. The sessions may still hold tasks that it could not give back. */
  synchronized void remove(Claims worker) {
    workers.remove(worker).close();
    sessions.retireIf(any -> true, worker.kinds());
    if (workers.isEmpty()) {
      sessions.closeAll();
      checks.shutdownNow();
      declarer.shutdownNow();
    }
  }

  boolean isOpen() {
    return !checks.isShutdown();
  }

  private void startChecks() {
    Supervisor supervisor = new Supervisor(client, () -> runs(Slots::alive), sessions);
    repeat(supervisor::askMesh);
    repeat(supervisor::sendProgress);
    repeat(supervisor::abandonStuck);
    KeptRuns kept = new KeptRuns(client, workers.keySet());
    repeat(kept::evictAtStandstill);
    repeat(kept::askMesh);
    repeat(() -> workers.values().forEach(NestedWaits::check));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the checks end with their executor
  private void repeat(Runnable check) {
    long millis = Supervisor.INTERVAL.toMillis();
    checks.scheduleWithFixedDelay(
        () -> {
          try {
            check.run();
          } catch (RuntimeException e) {
            // A worker may close during its check, and the others still need theirs.
            LOG.log(Level.DEBUG, "a check of the worker has failed", e);
          }
        },
        millis,
        millis,
        TimeUnit.MILLISECONDS);
  }
}
