package dev.mesh.client.worker;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * The settings of a {@link RemoteWorker}. Immutable: the methods that take a value return a copy.
 *
 * @param name shown as the peer of the worker's tasks: 1 to 100 characters of {@code
 *     [A-Za-z0-9._-]}. If empty, the worker has the name of its access token, or else a unique one.
 *     Workers with different code may share a name
 * @param concurrency how many handlers run at a time, 1 to 10,000
 * @param capabilities the worker gets only tasks whose capabilities are all among these
 * @param sessionTimeout how long the tasks of a dead worker stay with it, 2 s to 10 minutes
 */
public record WorkerOptions(
    Optional<String> name, int concurrency, Set<String> capabilities, Duration sessionTimeout) {
  /** No name, 64 handlers at a time, no capabilities, and a time-out of 10 s. */
  public static final WorkerOptions DEFAULT =
      new WorkerOptions(Optional.empty(), 64, Set.of(), Duration.ofSeconds(10));

  private static final int MAX_CONCURRENCY = 10_000;

  /**
   * Validates all components.
   *
   * @throws IllegalArgumentException if a value is out of its bounds
   */
  public WorkerOptions {
    capabilities = Set.copyOf(capabilities);
    if (name.isPresent() && !name.get().matches("[A-Za-z0-9._-]{1,100}")) {
      throw new IllegalArgumentException(
          "'%.120s' is not a worker's name; use 1 to 100 characters of [A-Za-z0-9._-]"
              .formatted(name.get()));
    } else if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
      throw new IllegalArgumentException(
          "concurrency %d is not in 1 to %d".formatted(concurrency, MAX_CONCURRENCY));
    } else if (sessionTimeout.compareTo(Duration.ofSeconds(2)) < 0
        || sessionTimeout.compareTo(Duration.ofMinutes(10)) > 0) {
      throw new IllegalArgumentException(
          "the session time-out %s is not in 2s to 10m".formatted(sessionTimeout));
    }
  }

  public WorkerOptions name(String value) {
    return new WorkerOptions(Optional.of(value), concurrency, capabilities, sessionTimeout);
  }

  public WorkerOptions concurrency(int value) {
    return new WorkerOptions(name, value, capabilities, sessionTimeout);
  }

  public WorkerOptions capabilities(Set<String> value) {
    return new WorkerOptions(name, concurrency, value, sessionTimeout);
  }

  public WorkerOptions sessionTimeout(Duration value) {
    return new WorkerOptions(name, concurrency, capabilities, value);
  }
}
