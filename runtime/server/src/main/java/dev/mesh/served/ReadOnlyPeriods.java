package dev.mesh.served;

import dev.mesh.events.MeshEvent;
import dev.mesh.events.PeerMode;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Uses a peer's events to count its read-only periods and the leader changes in its groups.
 * Thread-safe.
 */
public final class ReadOnlyPeriods {
  private long count;
  private long leaderChanges;
  private Instant since; // null while the peer can write
  private Duration last; // null until a period has ended

  /** Updates the counts. */
  public synchronized void onEvent(MeshEvent event) {
    if (event.what() instanceof MeshEvent.LeaderChanged) {
      leaderChanges++;
    } else if (event.what() instanceof MeshEvent.ModeChanged changed) {
      if (changed.mode() == PeerMode.READ_ONLY && since == null) {
        since = event.time();
        count++;
      } else if (changed.mode() == PeerMode.NORMAL && since != null) {
        last = Duration.between(since, event.time());
        since = null;
      }
    }
  }

  /** Returns how many periods have begun. */
  public synchronized long count() {
    return count;
  }

  /** Returns the length of the last period that has ended; empty if there was none. */
  public synchronized Optional<Duration> last() {
    return Optional.ofNullable(last);
  }

  /**
   * Returns how often a group of this peer got a new leader, or re-elected its leader in a new
   * term.
   */
  public synchronized long leaderChanges() {
    return leaderChanges;
  }
}
