package dev.mesh.persistence.machine.journal;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.UUID;

/**
 * Identifies a saved snapshot of a persistent actor.
 *
 * @param seqNr the sequence number of the last event that the snapshot contains
 * @param saveId an id that distinguishes snapshots that were saved with the same sequence number
 */
public record SnapshotKey(long seqNr, UUID saveId) {
  void writeTo(BinaryWriter out) {
    out.i64(seqNr).uuid(saveId);
  }

  static SnapshotKey readFrom(BinaryReader in) {
    return new SnapshotKey(in.i64(), in.uuid());
  }
}
