package dev.mesh.cli.bench.load;

import dev.mesh.cli.client.CliException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Clients that each submit their next task when their last one has ended. They start at once. */
final class AuctionClients implements AutoCloseable {
  /** More than the workers have slots, so that tasks wait for whichever worker is free. */
  static final int COUNT = 32;

  private static final Duration TASK_TIMEOUT = Duration.ofMinutes(1);
  private static final String PAYLOAD = "x".repeat(256);

  private final ExecutorService threads = Executors.newFixedThreadPool(COUNT);
  private final Histogram nanos = new ConcurrentHistogram(Latencies.SIGNIFICANT_DIGITS);
  private final AtomicLong completed = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final Workflows workflows;
  private final List<CompletableFuture<Void>> clients;
  private volatile boolean isFinishing;

  AuctionClients(RemoteMesh mesh, Kind<String, String> kind) {
    workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    clients =
        Stream.generate(() -> CompletableFuture.runAsync(() -> submit(kind), threads))
            .limit(COUNT)
            .toList();
  }

  private void submit(Kind<String, String> kind) {
    while (!isFinishing) {
      long start = System.nanoTime();
      try {
        workflows.start(kind.task(PAYLOAD)).result(TASK_TIMEOUT);
        completed.incrementAndGet();
      } catch (TasksException e) {
        if (e.code() != TasksException.Code.NOT_COMPLETED) {
          throw e;
        }
        failed.incrementAndGet();
      } catch (TimeoutException e) {
        throw CliException.timedOut("a task has not ended within a minute; try a quieter machine");
      }
      nanos.recordValue(System.nanoTime() - start);
    }
  }

  /** Submits no more tasks, and waits for the open ones. Throws if a client has given up. */
  void finish() {
    isFinishing = true;
    clients.forEach(CompletableFuture::join);
  }

  long completed() {
    return completed.get();
  }

  long failed() {
    return failed.get();
  }

  Latencies latencies() {
    return Latencies.of(nanos);
  }

  @Override
  public void close() {
    isFinishing = true;
    threads.shutdownNow();
    workflows.close();
  }
}
