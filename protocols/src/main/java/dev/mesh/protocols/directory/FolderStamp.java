package dev.mesh.protocols.directory;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Detects that a peer runs on an older copy of its data folder, such as a restored backup. An older
 * copy lacks votes and entries that the peer has acknowledged since the copy was made, so the peer
 * must not take part in Raft groups.
 *
 * <p>Each folder has a stamp, a number that grows at every start and then at intervals. A new stamp
 * is written to the folder first and recorded in the {@link Directory} second, so a crash between
 * the two does not make a good folder look old. At start, the peer asks the directory to record the
 * stamp found in the folder. If the directory (group 0) has a later stamp, it refuses the older
 * one, and {@link Directory#objection} makes all other peers ignore this peer.
 *
 * <p>A copy is not detected if it already contains the last recorded stamp.
 *
 * <p>Not thread-safe. Times are milliseconds of a monotonic clock.
 */
public final class FolderStamp {
  private static final long INTERVAL_MILLIS = 60_000;

  /**
   * Lengthens the interval between stamps in a large mesh, because every stamp is a change of the
   * directory.
   */
  private static final long MILLIS_PER_PEER = 6_000;

  private final PeerId self;
  private long stamp;
  private boolean isRecorded;
  private boolean isRecording;
  private boolean grewSinceStart;
  private boolean isLeaving;
  private long nextAtMillis = Long.MIN_VALUE;

  /**
   * Starts with the stamp that is found in the folder.
   *
   * @param stamp 0 for a new folder
   */
  public FolderStamp(PeerId self, long stamp) {
    this.self = self;
    this.stamp = stamp;
  }

  /**
   * Returns the stamp to write to the folder and then to record in the directory; empty if none is
   * due. The caller reports the outcome with {@link #onRecorded} or {@link #onNoAnswer}; until
   * then, no other stamp is due.
   *
   * @param directory the latest directory that this peer knows
   */
  public OptionalLong nextToRecord(long nowMillis, Directory directory) {
    Optional<PeerEntry> entry = Optional.ofNullable(directory.peers().get(self));
    isLeaving |= entry.filter(peer -> peer.state() == PeerStatus.LEAVING).isPresent();
    boolean wasRegistered = entry.isPresent() || stamp > 0;
    boolean isOutdated = entry.filter(peer -> peer.stamp() <= stamp).isEmpty();
    boolean isDue = isOutdated || nowMillis >= nextAtMillis;
    boolean hasLeft = isLeaving && grewSinceStart;
    if (isRecording || hasLeft || !directory.isFounded() || !wasRegistered || !isDue) {
      return OptionalLong.empty();
    }
    if (isRecorded) {
      stamp++;
      isRecorded = false;
      grewSinceStart = true;
    }
    isRecording = true;
    return OptionalLong.of(stamp);
  }

  /** Notes that group 0 has recorded the last stamp. */
  public void onRecorded(long nowMillis, Directory directory) {
    isRecording = false;
    isRecorded = true;
    if (grewSinceStart) {
      nextAtMillis =
          nowMillis + Math.max(INTERVAL_MILLIS, MILLIS_PER_PEER * directory.peers().size());
    }
  }

  /** Notes that group 0 did not answer. {@link #nextToRecord} will return the same stamp again. */
  public void onNoAnswer() {
    isRecording = false;
  }
}
