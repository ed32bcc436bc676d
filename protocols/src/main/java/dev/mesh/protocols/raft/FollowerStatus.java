package dev.mesh.protocols.raft;

import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of one follower, as its leader knows it.
 *
 * @param matchIndex the last entry up to which the follower holds the leader's log on disk
 * @param nextIndex the next entry to send to the follower
 * @param isResponsive whether the follower has answered within the last one or two election
 *     timeouts
 * @param isCaughtUp whether the follower keeps up with the log, so that it may become a voter
 * @param lag empty if the leader runs release 0.3
 * @param snapshot the snapshot that is on its way to the follower; only the host knows its size
 */
public record FollowerStatus(
    long matchIndex,
    long nextIndex,
    boolean isResponsive,
    boolean isCaughtUp,
    Optional<Lag> lag,
    Optional<Snapshot> snapshot) {
  /** The longest that a majority with this follower may need for its next commit. */
  private static final long MAX_BEHIND_MILLIS = 3_000;

  /**
   * How far a follower is behind.
   *
   * @param millis how long the follower takes to get the entries that it lacks; empty until it has
   *     once done that under this leader
   * @param isInReach whether the leader has all entries that the follower needs, after the snapshot
   *     if one is on its way
   */
  public record Lag(OptionalLong millis, boolean isInReach) {}

  /**
   * The progress of a snapshot.
   *
   * @param percent an estimate of the share that is sent
   */
  public record Snapshot(long sentBytes, int percent) {
    /** Returns, for example, "412 MiB, about 40%". */
    public String describe() {
      return "%d MiB, about %d%%".formatted(sentBytes >> 20, percent);
    }
  }

  public FollowerStatus {
    lag = Objects.requireNonNullElse(lag, Optional.empty());
    snapshot = Objects.requireNonNullElse(snapshot, Optional.empty());
  }

  /** Creates a status as release 0.3 reports it. */
  public FollowerStatus(long matchIndex, long nextIndex, boolean isResponsive, boolean isCaughtUp) {
    this(matchIndex, nextIndex, isResponsive, isCaughtUp, Optional.empty(), Optional.empty());
  }

  public FollowerStatus with(Optional<Snapshot> transfer) {
    return new FollowerStatus(matchIndex, nextIndex, isResponsive, isCaughtUp, lag, transfer);
  }

  /**
   * Returns whether the group could go on at once with this follower in its majority. The number of
   * missing entries does not tell that: one entry may have a megabyte, or be compacted away.
   *
   * @param lastIndex the last entry of the leader's log
   */
  public boolean canTakeOver(long lastIndex) {
    return matchIndex == lastIndex
        || lag.map(it -> it.isInReach() && it.millis().orElse(Long.MAX_VALUE) <= MAX_BEHIND_MILLIS)
            .orElse(isCaughtUp);
  }
}
