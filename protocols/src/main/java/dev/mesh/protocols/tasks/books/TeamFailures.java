package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Failures.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the oldest failed tasks that a team loses in a {@link Shortage}. All failures are in one
 * list, so a search goes on behind the other tasks that it has passed before.
 */
final class TeamFailures {
  private record Search(String team, boolean isOfNamed) {}

  private final LedgerState state;

  /** A search wants neither its task here, nor any before that one. */
  private final Map<Search, Failure> passed = new HashMap<>();

  TeamFailures(LedgerState state) {
    this.state = state;
  }

  /** Returns the tasks that a team loses among the next {@code limit}. */
  List<Failure> next(String team, Shortage shortage, int limit) {
    Search search = new Search(team, shortage.isOfNamed());
    boolean wantsAll = state.teams().isEmpty() && shortage.spared().isEmpty();
    if (wantsAll) {
      passed.remove(search);
    }
    Set<String> kinds = new HashSet<>(shortage.kinds());
    Failure start = passed.get(search);
    List<Failure> lot =
        start == null ? state.failures().oldest(limit) : state.failures().after(start, limit);
    List<Failure> own = new ArrayList<>();
    long left = shortage.bytes();
    for (int i = 0; i < lot.size() && left > 0; i++) {
      Failure it = lot.get(i);
      if (wantsAll || state.findBrief(it.id()).filter(t -> kinds.contains(t.kind())).isPresent()) {
        own.add(it);
        left -= it.bytes();
      } else if (own.isEmpty()) {
        passed.put(search, it);
      }
    }
    if (lot.isEmpty()) {
      passed.remove(search); // a skipped head joins the list at the place of its failure
    }
    return own;
  }

  /** Returns whether a search that has found nothing has more to look at. */
  boolean isUnderWay(String team, Shortage shortage) {
    return passed.containsKey(new Search(team, shortage.isOfNamed()));
  }
}
