package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Failures.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the oldest failed tasks of a team. All failures are in one list, so a search goes on behind
 * those of other teams that it has passed before.
 */
final class TeamFailures {
  private final LedgerState state;

  /** By team: this task and all before it are of other teams. */
  private final Map<String, Failure> passed = new HashMap<>();

  TeamFailures(LedgerState state) {
    this.state = state;
  }

  /** Returns a team's tasks among the next {@code limit}, until they have so many bytes. */
  List<Failure> next(String team, long bytes, int limit) {
    Failure start = passed.get(team);
    List<Failure> lot =
        start == null ? state.failures().oldest(limit) : state.failures().after(start, limit);
    List<Failure> own = new ArrayList<>();
    long left = bytes;
    for (int i = 0; i < lot.size() && left > 0; i++) {
      Failure it = lot.get(i);
      if (isOf(team, it)) {
        own.add(it);
        left -= it.bytes();
      } else if (own.isEmpty()) {
        passed.put(team, it);
      }
    }
    if (lot.isEmpty()) {
      passed.remove(team); // a skipped head joins the list at the place of its failure
    }
    return own;
  }

  /** Returns whether a search that has found nothing has more to look at. */
  boolean isUnderWay(String team) {
    return passed.containsKey(team);
  }

  private boolean isOf(String team, Failure failure) {
    return state.teams().isEmpty()
        || state
            .findBrief(failure.id())
            .filter(it -> state.teams().ownerOf(it.kind()).equals(team))
            .isPresent();
  }
}
