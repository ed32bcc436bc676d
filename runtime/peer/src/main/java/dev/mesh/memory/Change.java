package dev.mesh.memory;

import java.util.Optional;

/**
 * A change of a key, or a marker from the watch itself.
 *
 * @param key the changed key; empty for {@link Kind#RESTART} and {@link Kind#READY}
 * @param revision a number that grows with each change; a new watch can resume after this revision.
 *     Empty while the watch lists the existing entries
 * @param entry the new value; only for {@link Kind#PUT}
 */
public record Change(Kind kind, String key, Optional<Long> revision, Optional<KeyValue> entry) {
  /** The kind of change. */
  public enum Kind {
    /** A value was put, or already existed when the watch started. */
    PUT,
    /** The key was deleted. */
    DELETE,
    /** The key was removed because its time to live or its session has ended. */
    EXPIRE,
    /**
     * The watch has missed changes, or the mesh was restored, and the watch starts again: all
     * existing entries follow, then {@link #READY}. Keys that are not listed no longer exist.
     */
    RESTART,
    /** The watch has listed all existing entries; later changes follow. */
    READY
  }
}
