package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * A cache of {@link ActorState}s. It drops the least recently used state first, but keeps a changed
 * state until its change is readable in the store. Used by the machine's thread.
 */
final class ActorStates {
  private static final class Cached {
    final ActorState state;

    /**
     * The number of the write that contains the last change; 0 if nothing changed since the state
     * was read.
     */
    long writeNumber;

    Cached(ActorState state) {
      this.state = state;
    }
  }

  private final GroupStore store;
  private final int capacity;
  private final Map<String, Cached> cached = new LinkedHashMap<>(16, 0.75f, true);
  private final Set<String> changed = new LinkedHashSet<>();

  /**
   * Creates an empty cache.
   *
   * @param capacity the maximum number of states to keep, not counting those that are not written
   *     yet
   */
  ActorStates(GroupStore store, int capacity) {
    this.store = store;
    this.capacity = capacity;
  }

  /** Returns the state of an actor. Call {@link #markChanged} after changing it. */
  ActorState get(String persistenceId) {
    Cached found = cached.get(persistenceId);
    if (found == null) {
      found = new Cached(ActorState.ofStored(store.get(JournalKeys.actor(persistenceId))));
      cached.put(persistenceId, found);
    }
    return found.state;
  }

  void markChanged(String persistenceId) {
    changed.add(persistenceId);
  }

  /** Adds the changed states to the changes of the entry. */
  void flush(GroupChanges changes) {
    for (String id : changed) {
      changes.put(JournalKeys.actor(id), cached.get(id).state.encode());
    }
  }

  /** Notes that the flushed changes are in the write numbered {@code writeNumber}. */
  void onCommitted(long writeNumber) {
    for (String id : changed) {
      cached.get(id).writeNumber = writeNumber;
    }
    changed.clear();
    evict();
  }

  void reset() {
    cached.clear();
  }

  private void evict() {
    long lastWritten = store.lastWritten();
    Iterator<Cached> oldest = cached.values().iterator();
    while (cached.size() > capacity
        && oldest.hasNext()
        && oldest.next().writeNumber <= lastWritten) {
      oldest.remove();
    }
  }
}
