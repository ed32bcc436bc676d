package dev.mesh.groups;

import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.FoundedMesh;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which peers' replicas may take part in Raft. A peer could contradict its earlier votes
 * and acknowledgements if it runs on an old copy of its data folder, or if another peer has
 * replaced it ({@link Directory#objection}). Such a peer sends no Raft messages, and other peers
 * refuse its streams. Thread-safe.
 *
 * <p>Whenever another peer opens a stream, this peer checks the sender against the latest known
 * directory. After a start, this peer uses the directory on its disk, so the rule holds before any
 * group has a leader.
 */
public final class PeerAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(PeerAdmission.class);

  private final PeerId self;
  private final FoundedMesh mesh;
  private final RepeatedWarnings warnings = new RepeatedWarnings();

  private volatile long stamp;
  private volatile Directory directory;
  private volatile boolean silenced;

  /**
   * @param stamp the stamp of this peer's data folder: a growing number that reveals an old copy of
   *     the folder
   * @param directory the latest directory that this peer knows
   */
  public PeerAdmission(PeerId self, FoundedMesh mesh, long stamp, Directory directory) {
    this.self = self;
    this.mesh = mesh;
    this.stamp = stamp;
    updateDirectory(directory);
  }

  /** Sets the new stamp of this peer's data folder, after it was written to disk. */
  public void updateStamp(long latest) {
    stamp = latest;
  }

  public void updateDirectory(Directory latest) {
    directory = latest;
    silenced = !isAdmitted(self, stamp);
  }

  FoundedMesh mesh() {
    return mesh;
  }

  long stamp() {
    return stamp;
  }

  /** Returns true if this peer itself is not admitted. Its replicas must then send nothing. */
  boolean isSilenced() {
    return silenced;
  }

  /**
   * Returns whether a peer may take part.
   *
   * @param folderStamp the stamp of the peer's data folder
   */
  boolean isAdmitted(PeerId peer, long folderStamp) {
    Optional<String> objection = directory.objection(peer, folderStamp);
    objection.ifPresent(
        why ->
            warnings.log(
                LOG, "The replicas of %s take no part in decisions: %s".formatted(peer, why)));
    return objection.isEmpty();
  }
}
