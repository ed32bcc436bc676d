package dev.mesh.client;

import dev.mesh.protocols.Bytes;
import java.time.Instant;
import java.util.Optional;

/**
 * A change in the shared memory, or a marker of the watch.
 *
 * @param key empty for a marker
 * @param revision where a later watch can go on; empty while the existing entries are listed
 * @param entry present for {@link Kind#PUT}
 */
public record MemoryChange(Kind kind, String key, Optional<Long> revision, Optional<Entry> entry) {
  /** What has happened. */
  public enum Kind {
    /** The key has a new value, or had this value when the listing began. */
    PUT,
    DELETE,
    /** The key's time to live or its session has ended. */
    EXPIRE,
    /** Changes were missed. Forget all entries: a new listing follows. */
    RESTART,
    /** The listing is complete. */
    READY
  }

  /** A value with its version, and the end of its time to live. */
  public record Entry(Bytes value, long version, Optional<Instant> expires) {}
}
