package dev.mesh.cli.bench.load;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Logger;

/**
 * Three outside workers, of which the first can be broken. Their kind and their names are new, so
 * the mesh has learnt nothing about them. Thread-safe.
 */
final class AuctionWorkers implements AutoCloseable {
  static final int COUNT = 3;
  static final int SLOTS = 8;
  static final int RETRIES = 3;
  static final int WORK_MILLIS = 5;

  /** Held here, because the JDK forgets the filter of a logger to which nobody refers. */
  private static final Logger WORKER_LOG = Logger.getLogger(RemoteWorker.class.getName());

  static {
    WORKER_LOG.setFilter(line -> !(line.getThrown() instanceof BrokenException));
  }

  /** The intended failure. Logging each one would bury the results, and take processor time. */
  private static final class BrokenException extends Exception {
    private static final long serialVersionUID = 1;

    BrokenException() {
      super("the benchmark has broken this worker");
    }
  }

  private final Kind<String, String> kind =
      Kind.of("work-" + UUID.randomUUID(), String.class, String.class)
          .retries(RETRIES)
          .concurrency(SLOTS);
  private final List<Workflows> workers = new ArrayList<>();
  private final AtomicLong failedTries = new AtomicLong();
  private final AtomicLong doneByFirst = new AtomicLong();
  private final AtomicLong doneByOthers = new AtomicLong();
  private volatile boolean isFirstBroken;

  AuctionWorkers(RemoteMesh mesh, boolean isFirstBroken) {
    this.isFirstBroken = isFirstBroken;
    for (int i = 0; i < COUNT; i++) {
      boolean isFirst = i == 0;
      Workflows worker =
          RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT.name(kind.name() + "-" + i));
      workers.add(worker);
      worker.handle(kind, (payload, steps) -> work(payload, isFirst));
    }
  }

  private String work(String payload, boolean isFirst)
      throws BrokenException, InterruptedException {
    if (isFirst && isFirstBroken) {
      failedTries.incrementAndGet();
      throw new BrokenException();
    }
    Thread.sleep(WORK_MILLIS);
    (isFirst ? doneByFirst : doneByOthers).incrementAndGet();
    return payload;
  }

  Kind<String, String> kind() {
    return kind;
  }

  void heal() {
    isFirstBroken = false;
  }

  long failedTries() {
    return failedTries.get();
  }

  /** Returns the first worker's share of the good tries since the previous call, from 0 to 1. */
  double takeShareOfFirst() {
    long first = doneByFirst.getAndSet(0);
    return (double) first / Math.max(1, first + doneByOthers.getAndSet(0));
  }

  @Override
  public void close() {
    workers.forEach(Workflows::close);
  }
}
