package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.tasks.ended.PageInfo;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Makes room on the pages of a ledger with teams. The oldest page goes, as in any ledger, because
 * its ids take heap. But only the team that takes most of all pages loses its tasks; the others
 * move to the archive.
 *
 * <p>No row has the sizes by team. The leader reads each page once, when the pages are full.
 */
final class TeamPages {
  /** The owner of the bytes outside the records. If those take most, no team loses a task. */
  private static final Optional<String> IDS = Optional.empty();

  /** The bytes of a page: in all, and by owner. */
  private record Sizes(int bytes, Map<Optional<String>, Long> byOwner) {}

  private final LedgerState state;
  private final Drafts drafts;
  private final NavigableMap<Integer, Sizes> measured = new TreeMap<>();
  private final Map<Optional<String>, Long> totals = new LinkedHashMap<>();
  private int knownTeams;

  TeamPages(LedgerState state, Drafts drafts) {
    this.state = state;
    this.drafts = drafts;
  }

  /** Does one lot of the work, and returns false if the pages fit into their space. */
  boolean makeRoom(long spaceBytes) {
    int first = state.ended().bounds().firstKept();
    int wanted = state.teams().isEmpty() ? first : state.ended().firstPageWithin(spaceBytes);
    if (wanted == first) {
      return false;
    }
    SortedMap<Integer, PageInfo> pages = state.ended().keptPages().headMap(state.ended().number());
    long workLeft = measure(pages) ? state.bounds().backgroundBytes() : 0;
    for (int page = first; page < wanted && workLeft > 0; page++) {
      workLeft -= clear(page, pages.get(page));
    }
    return true;
  }

  /** Drafts the end of a page, and returns its work. */
  private long clear(int page, PageInfo info) {
    Optional<String> loser =
        Collections.max(totals.entrySet(), Map.Entry.comparingByValue()).getKey();
    long spared =
        info.summary().tallies().stream()
            .filter(it -> !ownerOf(it.kind()).equals(loser))
            .mapToLong(it -> it.tasks())
            .sum();
    long work = info.bytes() + (1 + spared) * LedgerBounds.TOUCH_BYTES;
    Drafts.Draft draft = drafts.latest(work);
    draft.entry.add(new Change.ClearPage(page, loser));
    draft.then(verdict -> {});
    remove(page);
    return work;
  }

  /** Measures one lot of the new and the changed pages, and returns whether none is left. */
  private boolean measure(SortedMap<Integer, PageInfo> pages) {
    int teams = state.teams().all().size();
    while (!measured.isEmpty() && (teams != knownTeams || measured.firstKey() < pages.firstKey())) {
      remove(measured.firstKey());
    }
    knownTeams = teams;
    long workLeft = state.bounds().lotBytes();
    for (Map.Entry<Integer, PageInfo> page : pages.entrySet()) {
      Sizes known = measured.get(page.getKey());
      int bytes = page.getValue().bytes();
      if (known == null || known.bytes() != bytes) {
        if (workLeft <= 0) {
          return false;
        }
        workLeft -= bytes;
        remove(page.getKey());
        add(page.getKey(), bytes);
      }
    }
    return true;
  }

  private void add(int page, int bytes) {
    Map<Optional<String>, Long> byOwner = new LinkedHashMap<>();
    state
        .ended()
        .page(page)
        .forEachSize((kind, size) -> byOwner.merge(ownerOf(kind), size, Long::sum));
    byOwner.put(IDS, bytes - byOwner.values().stream().mapToLong(it -> it).sum());
    measured.put(page, new Sizes(bytes, byOwner));
    byOwner.forEach((owner, size) -> totals.merge(owner, size, Long::sum));
  }

  private void remove(int page) {
    Sizes sizes = measured.remove(page);
    if (sizes != null) {
      sizes.byOwner().forEach((owner, size) -> totals.merge(owner, -size, Long::sum));
    }
  }

  private Optional<String> ownerOf(String kind) {
    return Optional.of(state.teams().ownerOf(kind));
  }
}
