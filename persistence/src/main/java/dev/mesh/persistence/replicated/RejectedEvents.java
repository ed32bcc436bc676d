package dev.mesh.persistence.replicated;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * For each persistent actor, the events that were rejected after its last stored event. Pekko has
 * given these events sequence numbers, so the next write of the same actor incarnation fills these
 * numbers with placeholders.
 *
 * <p>When this table is full, the oldest range is dropped. The next write of that actor then fails
 * because of the gap, and the actor recovers. Used by the journal's actor.
 */
final class RejectedEvents {
  /** The sequence numbers of rejected events. */
  record Range(String writer, long firstSeqNr, long lastSeqNr) {}

  private final int capacity;
  private final Map<String, Range> byId = new LinkedHashMap<>();

  RejectedEvents(int capacity) {
    this.capacity = capacity;
  }

  /** Removes and returns the range of a persistence id. */
  Optional<Range> remove(String persistenceId) {
    return Optional.ofNullable(byId.remove(persistenceId));
  }

  void put(String persistenceId, Range range) {
    byId.put(persistenceId, range);
    if (byId.size() > capacity) {
      byId.remove(byId.keySet().iterator().next());
    }
  }
}
