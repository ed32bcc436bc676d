package dev.mesh.client.lock;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.Watch;
import dev.mesh.client.WatchThread;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * An election, in which peers and other programs can take part alike. Candidates lead in the order
 * in which they have asked. Calls block, and fail with {@link ClientException}. Immutable.
 */
public final class RemoteElection {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** The candidate that leads, with the fencing token of its lease. */
  public record Leader(String candidate, long token) {}

  private final String lockName;
  private final RemoteLock lock;

  private RemoteElection(String lockName, RemoteLock lock) {
    this.lockName = lockName;
    this.lock = lock;
  }

  public static RemoteElection of(RemoteMesh mesh, String name) {
    String lockName = "election/" + name;
    return new RemoteElection(lockName, RemoteLock.exclusive(mesh, lockName));
  }

  /**
   * Returns a copy whose dead leader is replaced after this time, see {@link RemoteLock#timeout}.
   */
  public RemoteElection timeout(Duration value) {
    return new RemoteElection(lockName, lock.timeout(value));
  }

  /**
   * Waits until the candidate leads. Close the lease to resign, or interrupt the thread to
   * withdraw. Fails if no peer answers for the time-out; campaign again then.
   */
  public RemoteLease campaign(String candidate) {
    return lock.owner(candidate).acquire(ChronoUnit.MILLENNIA.getDuration());
  }

  /** Campaigns for at most {@code wait}; empty if another candidate still leads then. */
  public Optional<RemoteLease> campaign(String candidate, Duration wait) {
    return lock.owner(candidate).tryAcquire(wait);
  }

  /** Returns the present leader; empty if there is no candidate. */
  public Optional<Leader> leader() {
    return lock.holders().stream().findFirst().map(it -> new Leader(it.owner(), it.token()));
  }

  /**
   * Passes the present leader to the listener, and then each change. The watch asks twice a second,
   * so it may miss a leader that leads for a shorter time.
   */
  public Watch watch(Consumer<Optional<Leader>> listener) {
    AtomicReference<Optional<Leader>> last = new AtomicReference<>();
    return WatchThread.start(
        lockName,
        changes -> {
          Optional<Leader> now = leader();
          if (!now.equals(last.getAndSet(now))) {
            changes.accept(now);
          }
        },
        POLL_INTERVAL,
        listener);
  }
}
