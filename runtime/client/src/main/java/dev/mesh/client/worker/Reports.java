package dev.mesh.client.worker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.MeshClient;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Sends the steps and the results of a worker's runs together: what comes during one request goes
 * with the next. Thread-safe.
 *
 * <p>This only saves requests. After any failure, each run repeats its report by itself, and so
 * gets its own answer.
 */
final class Reports {
  private static final System.Logger LOG = System.getLogger(RemoteWorker.class.getName());
  private static final int MAX_BATCH = 100;
  private static final int MAX_BATCH_BYTES = 256 * 1024;

  /** A larger report would gain little, and would hold up the others. */
  private static final int MAX_REPORT_BYTES = 32 * 1024;

  /**
   * How long a report waits for an earlier request, which may concern a ledger without a leader.
   */
  private static final long PATIENCE_MILLIS = 20;

  /** How long the runs report singly after a failure. Peers of 0.3 refuse every such request. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final class Report {
    final Record content;
    final long bytes;
    final CountDownLatch answered = new CountDownLatch(1);
    volatile boolean isRecorded;
    volatile boolean isStopping;

    /** Whether no older report watches the time for the batch of this one. */
    boolean watchesTime;

    Report(Record content, long bytes) {
      this.content = content;
      this.bytes = bytes;
    }
  }

  private final MeshClient client;
  private final Executor pool;

  // Guarded by this object.
  private final List<Report> waiting = new ArrayList<>();
  private int senders;
  private long pausedUntil = System.nanoTime();

  Reports(MeshClient client, Executor pool) {
    this.client = client;
    this.pool = pool;
  }

  /**
   * Returns whether the mesh has recorded a report. If not, the report may still have taken effect.
   *
   * @param content a {@link Claiming.Running} or a {@link Claiming.Result}
   * @param bytes the size of its values
   * @param ifStopping runs on this thread if the run goes on, and its task has a cancel
   */
  boolean tryWithOthers(Record content, long bytes, Runnable ifStopping)
      throws InterruptedException {
    if (bytes > MAX_REPORT_BYTES) {
      return false;
    }
    Report report = new Report(content, bytes);
    try {
      if (!add(report)) {
        return false;
      }
      if (report.watchesTime && !report.answered.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
        hurry(report);
      }
      report.answered.await(); // the request has a time-out
      if (report.isStopping) {
        ifStopping.run();
      }
      return report.isRecorded;
    } catch (RejectedExecutionException closed) {
      return false;
    } finally {
      if (report.answered.getCount() > 0) {
        remove(report);
      }
    }
  }

  private synchronized boolean add(Report report) {
    if (System.nanoTime() - pausedUntil < 0) {
      return false;
    }
    waiting.add(report);
    report.watchesTime = waiting.size() == 1 || sizeOfBatch() < waiting.size();
    if (senders == 0) {
      startSender();
    }
    return true;
  }

  private synchronized void remove(Report report) {
    if (waiting.remove(report) && report.watchesTime && !waiting.isEmpty()) {
      try {
        startSender();
      } catch (RejectedExecutionException closed) {
        // The present sender takes the other reports.
      }
    }
  }

  /** Starts a further sender for a report that still waits. */
  private synchronized void hurry(Report report) {
    if (waiting.contains(report)) {
      startSender();
    }
  }

  private void startSender() {
    pool.execute(this::sendAll);
    senders++;
  }

  private void sendAll() {
    for (List<Report> batch = take(); !batch.isEmpty(); batch = take()) {
      try {
        JsonNode answer =
            client.postOnce(
                "/v1/work/reports",
                Wire.write(
                    new Claiming.Reports(
                        only(Claiming.Running.class, batch), only(Claiming.Result.class, batch))));
        List<String> stopping =
            answer.path("stopping").valueStream().map(JsonNode::asText).toList();
        for (Report report : batch) {
          report.isStopping =
              report.content instanceof Claiming.Running it && stopping.contains(it.id());
          report.isRecorded = true;
        }
      } catch (RuntimeException e) {
        LOG.log(Level.DEBUG, "the runs report singly for a moment: {0}", e.getMessage());
        pause();
      } finally {
        batch.forEach(it -> it.answered.countDown());
      }
    }
  }

  /** Returns the oldest reports. If there are none, the sender ends. */
  private synchronized List<Report> take() {
    List<Report> oldest = waiting.subList(0, sizeOfBatch());
    List<Report> batch = List.copyOf(oldest);
    oldest.clear();
    senders -= batch.isEmpty() ? 1 : 0;
    return batch;
  }

  /** Returns how many of the oldest reports fit into one request. */
  private int sizeOfBatch() {
    int count = 0;
    for (long bytes = 0; count < Math.min(waiting.size(), MAX_BATCH); count++) {
      bytes += waiting.get(count).bytes;
      if (bytes > MAX_BATCH_BYTES) {
        break;
      }
    }
    return count;
  }

  private synchronized void pause() {
    pausedUntil = System.nanoTime() + PAUSE_NANOS;
  }

  private static <T> List<T> only(Class<T> type, List<Report> batch) {
    return batch.stream().map(it -> it.content).filter(type::isInstance).map(type::cast).toList();
  }
}
