package dev.mesh.groups;

import dev.mesh.groups.calls.GroupSettings;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.Raft;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Decides when a replica's log is compacted, and up to which entry.
 *
 * <ul>
 *   <li>Above {@code log-bytes-in-heap}, the log is compacted. An entry is kept if the state
 *       machine has not stored it yet, or if a follower still needs it.
 *   <li>Above twice this size, the entries of slow followers leave the heap as well. A leader keeps
 *       them on disk for followers that answer, in at most a quarter of the spare space. Other
 *       followers get a snapshot.
 *   <li>A shorter log may hold values that have been deleted since. So it is also compacted when it
 *       has been above 512 KiB for 15 seconds.
 *   <li>A machine that has had unstored changes for five minutes is asked to store them, because
 *       they may be deletions.
 * </ul>
 */
final class LogCompactor {
  private static final long SHORT_LOG_BYTES = 512 << 10;

  private static final long MAX_KEPT_BYTES = 4L << 30;

  private final Patience longLog = new Patience(Duration.ofSeconds(15));
  private final Patience unstoredChanges = new Patience(Duration.ofMinutes(5));
  private final LongSupplier nanoClock;
  private final LongSupplier spareDiskBytes;
  private final Raft raft;
  private final StateMachine machine;
  private final GroupSettings settings;

  LogCompactor(
      Raft raft, StateMachine machine, GroupSettings settings, LongSupplier spareDiskBytes) {
    this(raft, machine, settings, spareDiskBytes, System::nanoTime);
  }

  LogCompactor(
      Raft raft,
      StateMachine machine,
      GroupSettings settings,
      LongSupplier spareDiskBytes,
      LongSupplier nanoClock) {
    this.spareDiskBytes = spareDiskBytes;
    this.nanoClock = nanoClock;
    this.raft = raft;
    this.machine = machine;
    this.settings = settings;
  }

  /** Returns whether {@link #nextCompaction} has work to do. */
  boolean isNeeded() {
    return isLogDue() || isMachineDue();
  }

  private boolean isLogDue() {
    long bytes = raft.logBytes();
    return longLog.hasEnded(bytes > SHORT_LOG_BYTES) || bytes > settings.logBytesInHeap();
  }

  private boolean isMachineDue() {
    return unstoredChanges.hasEnded(machine.storedIndex() < machine.appliedIndex());
  }

  /**
   * Returns the compaction that is due, if any. Call this method at every flush, because the
   * machine may have stored its state since the previous flush. While a full log refuses commands,
   * only heartbeats cause a flush.
   */
  Optional<Input> nextCompaction() {
    if (isMachineDue()) {
      unstoredChanges.restart();
      machine.requestSnapshot(false);
    }
    if (!isLogDue()) {
      return Optional.empty();
    }
    longLog.restart();
    long bytes = raft.logBytes();
    machine.requestSnapshot(bytes > settings.raft().log().maxLogBytes() / 2);
    long stored = machine.storedIndex();
    boolean ignoreFollowers = bytes > 2 * settings.logBytesInHeap();
    long index = ignoreFollowers ? stored : Math.min(stored, slowestFollower(stored));
    return index >= raft.firstIndex()
        ? Optional.of(new Input.Compact(index, maxKeptBytes()))
        : Optional.empty();
  }

  /**
   * Returns a third of the space that is still spare, so a quarter of that space and the kept log.
   */
  private long maxKeptBytes() {
    return Math.min(MAX_KEPT_BYTES, spareDiskBytes.getAsLong() / 3);
  }

  private long slowestFollower(long orElse) {
    return raft.followers().values().stream()
        .mapToLong(FollowerStatus::matchIndex)
        .min()
        .orElse(orElse);
  }

  /** Measures how long a condition has held without a break. */
  private final class Patience {
    private final long limitNanos;
    private OptionalLong sinceNanos = OptionalLong.empty();

    Patience(Duration limit) {
      this.limitNanos = limit.toNanos();
    }

    boolean hasEnded(boolean holds) {
      if (!holds) {
        restart();
        return false;
      }
      long nowNanos = nanoClock.getAsLong();
      if (sinceNanos.isEmpty()) {
        sinceNanos = OptionalLong.of(nowNanos);
      }
      return nowNanos - sinceNanos.getAsLong() >= limitNanos;
    }

    void restart() {
      sinceNanos = OptionalLong.empty();
    }
  }
}
