package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Pauses;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Paces the tries of the tasks that wait for a fix, so that they leave the workers to healthy
 * tasks. Each kind has a window of open tries, as in the slow start of TCP: a try that gets further
 * widens the window by one, and a failed try halves it. A new leader begins with one try.
 */
public final class FixTries {
  private static final int MAX_WINDOW = 64;

  /** A try that finds no worker leaves the window after this time. */
  private static final long QUEUED_MILLIS = 10_000;

  /** A try that hangs takes a slot, so it stays until the usual time-outs of clients are over. */
  private static final long HELD_MILLIS = 300_000;

  private static final class Window {
    /** The beginning of each open try, by its task. */
    final Map<String, Long> open = new LinkedHashMap<>();

    int size = 1;
    long closedUntil;
  }

  private final LedgerClock clock;
  private final LedgerState state;
  private final Drafts drafts;
  private final Pauses pauses;
  private final Map<String, Window> windows = new LinkedHashMap<>();

  FixTries(Books books) {
    this.clock = books.clock();
    this.state = books.state();
    this.drafts = books.drafts();
    this.pauses = books.pauses();
  }

  public void tick(long now) {
    Set<String> kinds = state.defects().counts().keySet();
    windows.keySet().retainAll(kinds);
    for (String kind : kinds) {
      Window window = windows.computeIfAbsent(kind, any -> new Window());
      window.open.entrySet().removeIf(it -> isOverdue(it.getKey(), now - it.getValue()));
      if (window.open.size() < window.size && window.closedUntil <= now && !pauses.isPaused(kind)) {
        state.defects().due(kind, now, window.size).forEach(id -> begin(id, window));
      }
    }
  }

  private boolean isOverdue(String id, long openMillis) {
    return openMillis >= HELD_MILLIS
        || (openMillis >= QUEUED_MILLIS
            && state.findBrief(id).filter(it -> it.record().isHeld()).isEmpty());
  }

  private void begin(String id, Window window) {
    if (window.open.size() < window.size && window.open.putIfAbsent(id, clock.steady()) == null) {
      Drafts.Draft draft = drafts.latest(state.findBrief(id).orElseThrow(), 0);
      draft.entry.add(new Change.TryAgain(id));
      draft.then(verdict -> {});
    }
  }

  /** Follows a task that an entry has replaced or removed. */
  void changed(TaskRow before, Optional<TaskRow> after) {
    Window window = windows.get(before.kind());
    if (window == null || !DefectIndex.has(before.record())) {
      return;
    }
    if (after.filter(it -> DefectIndex.has(it.record())).isEmpty()) {
      window.open.remove(before.id());
      window.size = Math.min(MAX_WINDOW, window.size + 1);
      window.closedUntil = 0;
    } else if (before.record().isHeld() && !after.get().record().isHeld()) {
      long now = clock.steady();
      Long began = window.open.remove(before.id());
      if (began != null
          && window.size == 1) { // a lone slot has at least half of its time for other tasks
        window.closedUntil = now + (now - began);
      }
      window.size = Math.max(1, window.size / 2);
    }
  }
}
