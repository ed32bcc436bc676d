package dev.mesh.persistence.machine.journal;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * The row of a complete snapshot. The snapshot's parts are stored in separate rows, see {@link
 * JournalKeys}.
 */
record StoredSnapshot(long timestamp, int parts) {
  Bytes encode() {
    return new BinaryWriter(Long.BYTES + Integer.BYTES).i64(timestamp).i32(parts).done();
  }

  static StoredSnapshot decode(Bytes stored) {
    BinaryReader in = new BinaryReader(stored);
    return new StoredSnapshot(in.i64(), in.i32());
  }
}
