package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * The value of a key.
 *
 * @param version 1 or more; each write of the key gives it a higher version, even if the key was
 *     deleted in between
 */
public record MemoryEntry(long version, Bytes value, Lifetime lifetime) {
  int size() {
    return Long.BYTES + Integer.BYTES + value.length() + lifetime.size();
  }

  void writeTo(BinaryWriter out) {
    lifetime.writeTo(out.i64(version).bytes(value));
  }

  Bytes encode() {
    BinaryWriter out = new BinaryWriter(size());
    writeTo(out);
    return out.done();
  }

  static MemoryEntry readFrom(BinaryReader in) {
    return new MemoryEntry(in.i64(), in.bytes(), Lifetime.readFrom(in));
  }

  static MemoryEntry decode(Bytes stored) {
    return BinaryReader.readWhole(stored, MemoryEntry::readFrom);
  }
}
