package dev.mesh.multijvm.growth;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs sagas with a short retention at a fixed rate, and compares the peaks of the run's two
 * halves. The store has its default settings. Its files grow and shrink in cycles of several
 * minutes, which would hide a small leak, so the test also counts the rows.
 */
@Tag("long")
class DiskLevelsOffIT {
  private static final int MINUTES = Integer.getInteger("mesh.disk.minutes", 24);
  private static final int PER_SECOND = 10;
  private static final Duration RETENTION = Duration.ofSeconds(30);

  /** Fills the write-ahead log several times in a run. */
  private static final int PAYLOAD_BYTES = 20_000;

  /** The default of {@code mesh.store.max-log}, and the file that is begun beyond it. */
  private static final long MAX_LOG_BYTES = (128 + 32) << 20;

  private static final int ORDERS = MINUTES * 60 * PER_SECOND;
  private static final int ORDERS_PER_SAMPLE = 10 * PER_SECOND;

  private record Sample(long logBytes, long otherBytes, long rows) {}

  @TempDir private Path folder;
  private final List<Sample> samples = new ArrayList<>();

  @Test
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void theDiskStopsGrowingUnderSteadySagas() {
    String settings = "mesh.tasks.retention = %ds".formatted(RETENTION.toSeconds());
    try (OrderPeer peer = new OrderPeer(folder, RETENTION, settings)) {
      runOrders(peer);
    }

    int orders = ORDERS / 2;
    long log = peakOf(samples, Sample::logBytes);
    double rows = growthOf(Sample::rows);
    double bytes = growthOf(Sample::otherBytes);
    System.out.printf(
        "growth for each order: %.3f rows, %.0f bytes%n", rows / orders, bytes / orders);
    assertAll(
        () -> assertTrue(log <= MAX_LOG_BYTES, "the write-ahead log has had " + log + " bytes"),
        () -> assertTrue(rows < orders / 4.0, rows + " more rows after " + orders + " orders"),
        () ->
            assertTrue(
                bytes < orders * (PAYLOAD_BYTES / 4.0),
                bytes + " more bytes after " + orders + " orders"));
  }

  /** Never catches up after a stall, because a burst would raise the peaks. */
  private void runOrders(OrderPeer peer) {
    long began = System.nanoTime();
    long due = began;
    for (int number = 1; number <= ORDERS; number++) {
      LockSupport.parkNanos(due - System.nanoTime());
      due = Math.max(due, System.nanoTime()) + TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
      peer.start(number, PAYLOAD_BYTES);
      if (number > PER_SECOND) {
        peer.decide(number - PER_SECOND);
      }
      if (number > 2 * PER_SECOND) {
        peer.awaitEnd(number - 2 * PER_SECOND);
      }
      if (number % ORDERS_PER_SAMPLE == 0) {
        Sample now = sample(peer.store());
        samples.add(now);
        System.out.printf(
            "%d s, %d orders: %s%n",
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began), number, now);
      }
    }
  }

  private Sample sample(Store store) {
    AtomicLong rows = new AtomicLong();
    store.scan(
        Keyspace.MACHINE, new byte[1], new byte[] {-1}, (key, value) -> rows.incrementAndGet() > 0);
    Predicate<File> isLog = file -> file.getName().matches("\\d+\\.log");
    return new Sample(
        bytesIn(folder.toFile(), isLog), bytesIn(folder.toFile(), isLog.negate()), rows.get());
  }

  /** Counts a file that is deleted meanwhile as empty. */
  private static long bytesIn(File file, Predicate<File> counts) {
    File[] children = file.listFiles();
    if (children == null) {
      return counts.test(file) ? file.length() : 0;
    }
    return Stream.of(children).mapToLong(it -> bytesIn(it, counts)).sum();
  }

  private long growthOf(ToLongFunction<Sample> figure) {
    int half = samples.size() / 2;
    return peakOf(samples.subList(half, samples.size()), figure)
        - peakOf(samples.subList(0, half), figure);
  }

  private static long peakOf(List<Sample> some, ToLongFunction<Sample> figure) {
    return some.stream().mapToLong(figure).max().orElseThrow();
  }
}
