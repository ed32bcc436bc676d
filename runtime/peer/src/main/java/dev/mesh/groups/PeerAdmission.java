package dev.mesh.groups;

import dev.mesh.libraries.RepeatedWarnings;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.FoundedMesh;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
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
  private final Consumer<String> warnings;

  /** The stamp with which each peer's last stream was refused, until the peer is admitted. */
  private final Map<PeerId, Long> refusedStamps = new ConcurrentHashMap<>();

  private volatile long stamp;
  private volatile Directory directory;
  private volatile boolean silenced;

  /**
   * @param stamp the stamp of this peer's data folder: a growing number that reveals an old copy of
   *     the folder
   * @param directory the latest directory that this peer knows
   */
  public PeerAdmission(PeerId self, FoundedMesh mesh, long stamp, Directory directory) {
    this(self, mesh, stamp, directory, toLog(new RepeatedWarnings()));
  }

  PeerAdmission(
      PeerId self, FoundedMesh mesh, long stamp, Directory directory, Consumer<String> warnings) {
    this.warnings = warnings;
    this.self = self;
    this.mesh = mesh;
    this.stamp = stamp;
    updateDirectory(directory);
  }

  private static Consumer<String> toLog(RepeatedWarnings repeated) {
    return text -> repeated.log(LOG, text);
  }

  /** Sets the new stamp of this peer's data folder, after it was written to disk. */
  public void updateStamp(long latest) {
    stamp = latest;
  }

  public void updateDirectory(Directory latest) {
    directory = latest;
    refusedStamps.keySet().retainAll(latest.peers().keySet());
    Optional<String> objection = latest.objection(self, stamp);
    objection.ifPresent(why -> warn(self, why));
    silenced = objection.isPresent();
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
   * <p>A stream's first frame can be overtaken by the record of the sender's next stamp, for
   * example during a slow TLS handshake. A healthy sender then connects again with that stamp. So
   * only a stamp that is refused twice shows an old copy, and is logged.
   *
   * @param folderStamp the stamp of the peer's data folder
   */
  boolean isAdmitted(PeerId peer, long folderStamp) {
    Optional<String> objection = directory.objection(peer, folderStamp);
    if (objection.isEmpty()) {
      refusedStamps.remove(peer);
    } else if (!directory.peers().containsKey(peer)
        || Objects.equals(refusedStamps.put(peer, folderStamp), folderStamp)) {
      warn(peer, objection.get());
    }
    return objection.isEmpty();
  }

  private void warn(PeerId peer, String why) {
    warnings.accept("The replicas of %s take no part in decisions: %s".formatted(peer, why));
  }
}
