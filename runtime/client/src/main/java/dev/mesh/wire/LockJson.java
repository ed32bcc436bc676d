package dev.mesh.wire;

import dev.mesh.protocols.locks.Claim;
import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The requests and answers of the routes for sessions and locks. */
public final class LockJson {
  private LockJson() {}

  /** Opens a session. Without a time-out, the peer's {@code mesh.locks.session-timeout} holds. */
  public record Open(String owner, Optional<Duration> timeout) {}

  /** A session. Only the answer to {@link Open} has the time-out. */
  public record Session(String id, @Wire.Sparse Duration timeout) {}

  /** How a lock that is no semaphore is held. */
  public enum Mode {
    EXCLUSIVE,
    SHARED
  }

  /**
   * The part of a lock that a session wants.
   *
   * @param permits makes the lock a semaphore with so many holders
   */
  public record Share(Optional<Mode> mode, Optional<Integer> permits) {
    public static Share of(Mode mode) {
      return new Share(Optional.of(mode), Optional.empty());
    }

    public static Share oneOf(int permits) {
      return new Share(Optional.empty(), Optional.of(permits));
    }
  }

  /** Asks for a lock. */
  public record Acquire(
      Optional<String> session, @Wire.Flat Share share, @Wire.Name("wait") Duration maxWait) {}

  /** The answer to {@link Acquire}, and without a token the answer to a release. */
  public record Grant(String name, @Wire.Sparse long token) {}

  /** The holders and waiters of a lock, see {@link LockView}. Only a semaphore has permits. */
  public record Lock(
      String name,
      @Wire.Sparse int permits,
      List<Holder> holders,
      List<Holder> waiting,
      @Wire.Sparse int moreHolders,
      @Wire.Sparse int moreWaiting) {

    public static Lock of(LockView lock) {
      return new Lock(
          lock.name(),
          Permits.isForReaders(lock.permits()) ? 0 : lock.permits(),
          lock.holders().stream().map(it -> Holder.of(it, lock, it.token())).toList(),
          lock.waiting().stream().map(it -> Holder.of(it, lock, 0)).toList(),
          lock.moreHolders(),
          lock.moreWaiting());
    }
  }

  /** A session that holds a lock, or without a token waits for it. */
  public record Holder(
      Optional<Mode> mode, String session, String owner, Instant since, @Wire.Sparse long token) {

    private static Holder of(Claim claim, LockView lock, long token) {
      return new Holder(
          Optional.of(claim.permits() == 1 ? Mode.SHARED : Mode.EXCLUSIVE)
              .filter(mode -> Permits.isForReaders(lock.permits())),
          claim.session(),
          lock.owners().get(claim.session()),
          Instant.ofEpochMilli(claim.at()),
          token);
    }
  }
}
