package dev.mesh.cli.bench.load;

import dev.mesh.cli.client.Pause;
import dev.mesh.client.RemoteMesh;
import java.time.Duration;
import java.util.Optional;

/** The measurements of {@code mesh bench auction} at one mesh. Each has new workers. */
public record AuctionRun(RemoteMesh mesh) {
  public static final String LOAD =
      "%s clients; %s outside workers with %s slots; tasks of %s ms with %s retries"
          .formatted(
              AuctionClients.COUNT,
              AuctionWorkers.COUNT,
              AuctionWorkers.SLOTS,
              AuctionWorkers.WORK_MILLIS,
              AuctionWorkers.RETRIES);
  public static final Duration MAX_HEALING = Duration.ofMinutes(2);

  /** A healed worker is back when it does this share of the work of one window. */
  private static final double FAIR_SHARE = 0.9 / AuctionWorkers.COUNT;

  private static final long WINDOW_MILLIS = 1_000;

  /**
   * The sums of one or more turns.
   *
   * @param completedInTime the tasks that completed within {@code time}. The other figures also
   *     count the tasks that were still open then
   */
  public record Figures(
      long tasks,
      long failedTasks,
      long failedTries,
      long completedInTime,
      Duration time,
      Latencies latencies) {
    public Figures plus(Figures other) {
      return new Figures(
          tasks + other.tasks,
          failedTasks + other.failedTasks,
          failedTries + other.failedTries,
          completedInTime + other.completedInTime,
          time.plus(other.time),
          latencies.plus(other.latencies));
    }

    public double perSecond() {
      return completedInTime * 1e9 / time.toNanos();
    }
  }

  /** Submits tasks for {@code length}, and follows all of them to their ends. */
  public Figures turn(boolean isOneBroken, Duration length) {
    try (AuctionWorkers workers = new AuctionWorkers(mesh, isOneBroken)) {
      long start = System.nanoTime();
      try (AuctionClients clients = new AuctionClients(mesh, workers.kind())) {
        Pause.millis(length.toMillis());
        long inTime = clients.completed();
        Duration time = Duration.ofNanos(System.nanoTime() - start);
        clients.finish();
        return new Figures(
            clients.completed() + clients.failed(),
            clients.failed(),
            workers.failedTries(),
            inTime,
            time,
            clients.latencies());
      }
    }
  }

  /**
   * Heals a broken worker under load, and returns the time until it has its share again; empty if
   * that takes longer than {@link #MAX_HEALING}.
   */
  public Optional<Duration> healAfter(Duration broken) {
    try (AuctionWorkers workers = new AuctionWorkers(mesh, true);
        AuctionClients clients = new AuctionClients(mesh, workers.kind())) {
      Pause.millis(broken.toMillis());
      workers.heal();
      long start = System.nanoTime();
      boolean isBack =
          Pause.until(MAX_HEALING, WINDOW_MILLIS, () -> workers.takeShareOfFirst() >= FAIR_SHARE);
      Duration time = Duration.ofNanos(System.nanoTime() - start);
      clients.finish();
      return isBack ? Optional.of(time) : Optional.empty();
    }
  }
}
