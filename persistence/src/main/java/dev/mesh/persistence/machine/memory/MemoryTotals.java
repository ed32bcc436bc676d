package dev.mesh.persistence.machine.memory;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;

/**
 * How much the memory of one group holds.
 *
 * @param revision the revision of the last change; it counts the changes, and leaps in a restore or
 *     a forget
 * @param keys the number of existing keys, over all namespaces of the group
 * @param bytes the total size of all entries, counting namespace, key and value
 */
public record MemoryTotals(long revision, long keys, long bytes) {
  private static final MemoryTotals NONE = new MemoryTotals(0, 0, 0);

  /**
   * Returns the totals after the next change.
   *
   * @param row the key of the entry's row, see {@link MemoryKeys#entry}
   * @param old the present value of the key, or null if it does not exist
   * @param now the new value, or null if the key is deleted
   */
  MemoryTotals replaced(byte[] row, MemoryEntry old, MemoryEntry now) {
    return new MemoryTotals(
        revision + 1,
        keys - countOf(old) + countOf(now),
        bytes - bytesOf(row, old) + bytesOf(row, now));
  }

  private static int countOf(MemoryEntry entry) {
    return entry == null ? 0 : 1;
  }

  private static long bytesOf(byte[] row, MemoryEntry entry) {
    return entry == null ? 0 : MemoryKeys.nameBytes(row) + (long) entry.value().length();
  }

  Bytes encode() {
    return new BinaryWriter(3 * Long.BYTES).i64(revision).i64(keys).i64(bytes).done();
  }

  public static MemoryTotals decode(Bytes encoded) {
    BinaryReader in = new BinaryReader(encoded);
    return new MemoryTotals(in.i64(), in.i64(), in.i64());
  }

  /** Decodes the stored totals. {@code stored} is null before the first change. */
  static MemoryTotals ofStored(Bytes stored) {
    return stored == null ? NONE : decode(stored);
  }
}
