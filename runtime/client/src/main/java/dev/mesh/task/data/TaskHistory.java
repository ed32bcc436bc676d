package dev.mesh.task.data;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Consecutive entries of a task's history, oldest first. Immutable.
 *
 * @param next the position from which to read on; empty at the end
 */
public record TaskHistory(List<Entry> entries, Optional<Integer> next) {
  public TaskHistory {
    entries = List.copyOf(entries);
  }

  /**
   * An entry with its whole value. The manual's page on histories explains the names.
   *
   * @param peer the worker that has stored the entry
   */
  public record Entry(String name, Instant at, Optional<PeerId> peer, Bytes value) {}
}
