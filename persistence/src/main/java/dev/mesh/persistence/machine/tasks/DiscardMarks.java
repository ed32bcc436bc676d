package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The {@link Discard}s of one ledger, and the marks that say which of them its state includes. A
 * replica of another build may have applied an entry before it heard of the entry's discard. Its
 * state then differs from that of the others, and lacks the mark.
 */
final class DiscardMarks {
  /** Begins the key of a mark. No table of the ledger has this code. */
  private static final Key MARKS = Key.wrap(new byte[] {127});

  private final Map<Long, List<String>> tasksByIndex;

  DiscardMarks(List<Discard> discards) {
    tasksByIndex =
        discards.stream()
            .collect(
                Collectors.groupingBy(
                    Discard::index,
                    TreeMap::new,
                    Collectors.mapping(Discard::task, Collectors.toList())));
  }

  /** Returns the tasks to take out before an entry. */
  List<String> tasksAt(long index) {
    return tasksByIndex.isEmpty() ? List.of() : tasksByIndex.getOrDefault(index, List.of());
  }

  /** Returns the keys of the marks of the entries in {@code (after, upTo]}. */
  List<Key> between(long after, long upTo) {
    return tasksByIndex.keySet().stream()
        .filter(index -> index > after && index <= upTo)
        .flatMap(index -> tasksAt(index).stream().map(task -> MARKS.plus(index).endingIn(task)))
        .toList();
  }

  /**
   * Checks that a stored state includes the discards up to its index.
   *
   * @throws StoreException if it does not
   */
  void check(Rows stored, long storedIndex) {
    for (Key mark : between(0, storedIndex)) {
      if (stored.get(mark).isEmpty()) {
        throw new StoreException(
            "it differs from the other replicas, because it has applied entry %s without the discard of task '%s'"
                .formatted(mark.partsAfter(MARKS).i64(), mark.endingAfter(MARKS, 1)));
      }
    }
  }
}
