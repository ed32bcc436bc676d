package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The keys and the disk of one participant. */
public interface Host {
  PeerId self();

  PublicKeys publicKeys(Roster roster);

  /**
   * Returns the keys for signing, if this participant holds the key that is listed for its name.
   */
  Optional<Signatures> signatures(Roster roster);

  /** Returns a new random number if this participant's listed key is older than its disk. */
  OptionalLong lostDiskNonce(Roster roster);

  /** Returns the records that {@link EpochEffect.Persist} has written under an id. */
  List<DiskRecord> read(Bytes id);
}
