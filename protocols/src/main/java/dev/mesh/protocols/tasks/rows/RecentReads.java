package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.Bytes;
import java.util.Arrays;
import java.util.Optional;

/**
 * A small cache of stored rows, which also remembers absent ones. The rules read a row several
 * times for one change, and the rows of a parent for each of its children.
 */
final class RecentReads {
  private static final int SLOTS = 64;
  private static final int MAX_VALUE_BYTES = 4096;

  private record Read(Key key, Optional<Bytes> value) {}

  private final Rows stored;
  private final Read[] slots = new Read[SLOTS];

  RecentReads(Rows stored) {
    this.stored = stored;
  }

  Optional<Bytes> get(Key key) {
    int slot = Math.floorMod(Arrays.hashCode(key.array()), SLOTS);
    Read earlier = slots[slot];
    if (earlier != null && earlier.key().equals(key)) {
      return earlier.value();
    }
    Optional<Bytes> value = stored.get(key);
    if (value.isEmpty() || value.get().length() <= MAX_VALUE_BYTES) {
      slots[slot] = new Read(key, value);
    }
    return value;
  }

  /** Forgets all reads, because the stored rows have changed. */
  void clear() {
    Arrays.fill(slots, null);
  }
}
