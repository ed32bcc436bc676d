package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;

/**
 * Limits for the memory of one group. Each put carries the limits of the peer that sends it: peers
 * can be configured differently, but all replicas must make the same decision.
 *
 * @param maxKeys the maximum number of keys, over all namespaces of the group
 * @param maxBytes the maximum total size of all entries, counting namespace, key and value
 */
public record MemoryLimits(long maxKeys, long maxBytes) {
  void writeTo(BinaryWriter out) {
    out.i64(maxKeys).i64(maxBytes);
  }

  static MemoryLimits readFrom(BinaryReader in) {
    return new MemoryLimits(in.i64(), in.i64());
  }
}
