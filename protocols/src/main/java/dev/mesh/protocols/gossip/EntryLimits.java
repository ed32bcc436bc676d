package dev.mesh.protocols.gossip;

import dev.mesh.protocols.Bytes;
import java.util.Optional;

/**
 * The limits of what applications publish by gossip. All peers of a mesh use {@link #DEFAULT}.
 *
 * @param maxEntries the maximum number of entries that a peer holds, including tombstones; at this
 *     limit, a peer refuses new local entries and ignores new entries from other peers
 * @param maxKeyBytes the longest key, in bytes of UTF-8
 * @param maxValueBytes the largest value, in bytes
 * @param tombstoneMillis how long a deletion spreads; {@link AppEntries} explains how to choose it
 */
public record EntryLimits(
    int maxEntries, int maxKeyBytes, int maxValueBytes, long tombstoneMillis) {
  /** The limits of every peer. */
  public static final EntryLimits DEFAULT = new EntryLimits(4096, 256, 4096, 600_000);

  public EntryLimits {
    if (maxEntries < 0 || tombstoneMillis < 1) {
      throw new IllegalArgumentException(
          "gossip: %d entries, tombstones kept for %d ms; give at least 0 entries and 1 ms"
              .formatted(maxEntries, tombstoneMillis));
    }
  }

  /** Returns why the key or the value has a size that is not allowed; empty if both are allowed. */
  Optional<String> sizeFault(String key, Optional<Bytes> value) {
    int keyBytes = Bytes.utf8(key).length();
    int valueBytes = value.map(Bytes::length).orElse(0);
    if (keyBytes < 1 || keyBytes > maxKeyBytes) {
      return Optional.of("the key has %d bytes; use 1 to %d".formatted(keyBytes, maxKeyBytes));
    } else if (valueBytes > maxValueBytes) {
      return Optional.of(
          "the value has %d bytes; use at most %d".formatted(valueBytes, maxValueBytes));
    }
    return Optional.empty();
  }
}
