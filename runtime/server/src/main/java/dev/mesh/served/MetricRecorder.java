package dev.mesh.served;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.failures.Failures;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.metrics.History;
import dev.mesh.metrics.Measurement;
import dev.mesh.metrics.Metric;
import dev.mesh.metrics.Report;
import dev.mesh.persistence.store.Store;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds this peer's metrics to its {@link History} every ten seconds, on a thread of its own.
 * Thread-safe.
 */
final class MetricRecorder {
  /** The file in the data folder to which the peer writes a report when it stops. */
  static final String LAST_REPORT = "last-report.json";

  static final Duration LAST_REPORT_TIMEOUT = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(MetricRecorder.class);
  private static final long INTERVAL_SECONDS = 10;
  private static final int MAX_WAITING_REPORTS = 32;

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("mesh-metrics", true));
  private final Semaphore waitingReports = new Semaphore(MAX_WAITING_REPORTS);
  private final ServedPeer mesh;
  private final History history;
  private final Store store;
  private final long startedNanos = System.nanoTime();

  MetricRecorder(ServedPeer mesh, Store store) {
    this.mesh = mesh;
    this.history = new History(store);
    this.store = store;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // stop() ends the readings
  void start() {
    thread.scheduleWithFixedDelay(this::read, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private void read() {
    try {
      history.add(Instant.now(), mesh.measure().toCompletableFuture().join());
    } catch (RuntimeException e) {
      LOG.warn("A reading of the metrics is lost: {}", Failures.describe(e));
    }
  }

  /** Takes a reading, and reports on the last {@code timeframe}. */
  CompletionStage<Report> report(Duration timeframe) {
    if (!waitingReports.tryAcquire()) {
      throw new Problem(
          429,
          "too-much",
          "%d reports wait at this peer; try again later".formatted(MAX_WAITING_REPORTS));
    }
    try {
      return CompletableFuture.supplyAsync(
          () -> {
            waitingReports.release();
            read();
            return history.report(mesh.health().peer(), Instant.now(), timeframe);
          },
          thread);
    } catch (RejectedExecutionException e) {
      throw new Problem(503, "unavailable", "this peer is stopping; ask another peer");
    }
  }

  /**
   * Stores the last readings, and writes a report that covers the time since the peer started.
   * Returns the report, or an empty object if the write fails or times out.
   */
  CompletionStage<ObjectNode> writeLastReport() {
    return CompletableFuture.completedFuture(mesh)
        .thenApply(ServedPeer::metrics) // read now, while the actor system is still running
        .thenApplyAsync(this::writeReport, thread)
        .orTimeout(LAST_REPORT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .exceptionally(failure -> {
          LOG.warn("Cannot write {}: {}", LAST_REPORT, Failures.describe(failure));
          return JsonResponses.object();
        });
  }

  private ObjectNode writeReport(Map<Metric, Double> last) {
    Instant now = Instant.now();
    history.add(now, Measurement.of(last));
    history.flush();
    ObjectNode report =
        history
            .report(mesh.health().peer(), now, Duration.ofNanos(System.nanoTime() - startedNanos))
            .json(true);
    try {
      Files.writeString(store.folder().resolve(LAST_REPORT), report + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return report;
  }

  /** Stops the periodic readings. Reports that were already requested are still completed. */
  void stop() {
    thread.shutdown();
  }
}
